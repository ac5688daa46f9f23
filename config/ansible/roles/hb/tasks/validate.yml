- name: Create the staging directory
  ansible.builtin.tempfile:
    state: directory
    path: "{{ hb_staging_parent }}"
    prefix: hb-ansible.
  register: hb_staging
  changed_when: false

# If the installed executable is current, the next task finds it here and uploads nothing.
- name: Stage the installed executable
  ansible.builtin.command:
    argv: [cp, /usr/local/bin/hb, "{{ hb_staging.path }}/hb"]
    removes: /usr/local/bin/hb
  changed_when: false

- name: Stage the executable
  ansible.builtin.copy:
    src: "{{ hb_executable }}"
    dest: "{{ hb_staging.path }}/hb"
    mode: "0755"
  changed_when: false

- name: Stage the keys
  ansible.builtin.copy:
    src: "{{ hb_keys }}"
    dest: "{{ hb_staging.path }}/keys"
    mode: "0600"
  changed_when: false

# A template error quotes the whole file, including its passwords.
- name: Stage the configuration
  ansible.builtin.template:
    src: "{{ hb_config }}"
    dest: "{{ hb_staging.path }}/cluster.toml"
    mode: "0600"
  changed_when: false
  no_log: true
  register: hb_rendering
  ignore_errors: true

- name: Report a template error
  ansible.builtin.fail:
    msg: >-
      Cannot render {{ hb_config }}. The error is hidden, because it can quote passwords. Check that
      the file exists and can be decrypted, that its variables are defined, and that literal braces
      are in a Jinja raw block.
  when: hb_rendering is failed

- name: Find the files that were changed outside the role
  ansible.builtin.command:
    argv: [sh, -s, /etc/hb, "{{ hb_staging.path }}"]
    stdin: "{{ lookup('ansible.builtin.file', 'changed_files.sh') }}"
  register: hb_changed
  changed_when: false

- name: Refuse to undo a command or a key rotation
  ansible.builtin.fail:
    msg: >-
      File changed outside the role: the role has no record of installing this /etc/hb/{{ item }}.
      Copy it to {{ hb_keys if item == 'keys' else hb_config }}, or replace it by adding:
      -e hb_overwrite={{ item }}
  loop: "{{ hb_changed.stdout_lines }}"
  when: item not in hb_overwrite

- name: Check whether the daemon is running
  ansible.builtin.command: systemctl is-active hb
  register: hb_active
  changed_when: false
  failed_when: false

# Without --node, hb would accept a file that does not name this host.
- name: Validate the configuration and the keys
  ansible.builtin.shell: >-
    {{ hb_staging.path | quote }}/hb check {{ hb_staging.path | quote }}/cluster.toml
    --keys {{ hb_staging.path | quote }}/keys --node "$(uname -n)"
    {{ '--against running' if hb_active.rc == 0 else '' }}
    {{ '--strict' if hb_strict | bool else '' }}
  register: hb_validation
  changed_when: false

- name: Show the warnings and the effect of the change
  ansible.builtin.debug:
    msg: "{{ hb_validation.stdout_lines }}"

- name: Record that this host accepts the files
  ansible.builtin.set_fact:
    hb_accepted: true
