# An example playbook; see docs/start/ansible.md. Put hb, cluster.toml and keys in files/, then run:
#   ansible-playbook -i node1,node2 site.yml
- name: Deploy the hb cluster
  hosts: all
  become: true
  gather_facts: false
  roles:
    - role: hb
      hb_executable: files/hb
      hb_config: files/cluster.toml
      hb_keys: files/keys
