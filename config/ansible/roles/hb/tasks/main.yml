# The staging directory also exists in check mode, because a new host has no hb to validate with.
- name: Deploy hb
  # No host changes unless every host accepts the files.
  any_errors_fatal: true
  block:
    - name: Stage and validate the files
      ansible.builtin.import_tasks: validate.yml
      check_mode: false
      diff: false

    - name: Install the files and load them
      ansible.builtin.import_tasks: install.yml

  always:
    - name: Remove the staging directory
      ansible.builtin.file:
        path: "{{ hb_staging.path }}"
        state: absent
      when: hb_staging.path is defined
      check_mode: false
      diff: false
      changed_when: false
