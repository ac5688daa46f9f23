# The staging directory also exists in check mode, because a new host has no hb to validate with.
- name: Deploy hb
  any_errors_fatal: true
  block:
    - name: Record the hosts that must accept the files
      ansible.builtin.set_fact:
        hb_batch: "{{ ansible_play_batch }}"
        hb_accepted: false

    - name: Stage and validate the files
      ansible.builtin.import_tasks: validate.yml
      check_mode: false
      diff: false

    # ansible-core 2.14 to 2.16 ignore any_errors_fatal in a block that has `always`.
    - name: Require that every host has accepted the files
      ansible.builtin.assert:
        that: hb_batch | map('extract', hostvars, 'hb_accepted') | reject | list | length == 0
        fail_msg: Another host has not accepted the files, so no host was changed.
        quiet: true

    - name: Install the files and load them
      ansible.builtin.import_tasks: install.yml

    - name: Verify the result
      ansible.builtin.import_tasks: verify.yml
      when:
        - not ansible_check_mode and hb_wait | int > 0
        # With `serial`, the first nodes of a new cluster have no peer yet.
        - hb_active.rc == 0 or ansible_play_hosts | last in hb_batch

  always:
    - name: Remove the staging directory
      ansible.builtin.file:
        path: "{{ hb_staging.path }}"
        state: absent
      when: hb_staging.path is defined
      check_mode: false
      diff: false
      changed_when: false
