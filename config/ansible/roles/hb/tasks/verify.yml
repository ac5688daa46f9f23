# One of two nodes can have quorum alone, so quorum does not prove that it has joined. A node may be
# alone only if it was already running, and has received no message signed with another key.
- name: Wait until the node has joined the cluster
  ansible.builtin.command: /usr/local/bin/hb status --json
  vars:
    hb_state: "{{ (hb_joining.stdout | from_json).snapshot }}"
    hb_members: "{{ hb_state.nodes | selectattr('standing', 'in', ['online', 'standby', 'maintenance']) | list }}"
  register: hb_joining
  until: >-
    hb_joining.rc == 0 and hb_state.quorum.held and hb_state.coordinator is not none and
    (hb_members | length > 1 or hb_state.nodes | length == 1 or
    (hb_active.rc == 0 and hb_keys_file is not changed and
    hb_state.counters.get('junk.unknownKey', 0) + hb_state.counters.get('junk.badSignature', 0) == 0))
  retries: "{{ (hb_wait | int / 2) | round(0, 'ceil') | int }}"
  delay: 2
  changed_when: false
  ignore_errors: true
  # The tasks below report a failure in a line, instead of the whole status.
  no_log: true

# A changed check that fails causes only a warning, so the status alone would not show the mistake.
- name: Wait until the health checks pass
  ansible.builtin.command: /usr/local/bin/hb status --json
  vars:
    hb_state: "{{ (hb_checking.stdout | from_json).snapshot }}"
  when: hb_joining is succeeded
  register: hb_checking
  until: >-
    hb_checking.rc == 0 and
    hb_state.units | map(attribute='resources') | flatten | map(attribute='on') | flatten |
    selectattr('node', 'eq', hb_state.node) | selectattr('check', 'defined') |
    rejectattr('check.state', 'eq', 'passing') | list | length == 0 and
    (hb_checking.stdout | from_json).warnings | selectattr('code', 'defined') |
    selectattr('code', 'eq', 'not_probed') | list | length == 0
  retries: "{{ (hb_wait | int / 2) | round(0, 'ceil') | int }}"
  delay: 2
  changed_when: false
  ignore_errors: true
  no_log: true

- name: Wait until the status is not critical
  ansible.builtin.command: /usr/local/bin/hb status --nagios
  register: hb_status
  until: hb_status.rc in [0, 1] or hb_joining is failed or hb_checking is failed
  retries: "{{ (hb_wait | int / 2) | round(0, 'ceil') | int }}"
  delay: 2
  changed_when: false
  failed_when: false
  ignore_errors: true

- name: Report the status
  ansible.builtin.assert:
    that: hb_joining is succeeded and hb_checking is not failed and hb_status.rc in [0, 1]
    success_msg: "{{ hb_status.stdout }}"
    fail_msg: >-
      {{ 'The node has not joined the cluster. Check that its peers run and have the same keys.'
      if hb_joining is failed else 'A health check does not pass, or a probe hangs.' if hb_checking is failed
      else 'The cluster is not healthy.' }} {{ hb_status.stdout }}
