# Takes the Debian hosts of the group `muster` to one cluster: ansible-playbook -i inventory.yml muster.yml
#
# `muster setup` does the work, and says whether it has changed something. This playbook installs the package, and
# decides which host forms the cluster and which hosts join it. docs/guides/ansible.md explains the variables.
#
# Secrets travel on stdin, and each task that handles one has no_log. Pipelining keeps them out of the hosts'
# temporary files.
#
# SPDX-License-Identifier: Apache-2.0

- name: Install muster, and find the cluster
  hosts: muster
  become: true
  gather_facts: false
  any_errors_fatal: true # A host that does not answer may be the one that has the cluster.
  vars:
    ansible_pipelining: true
    apt_install: >-
      apt-get update -qq && DEBIAN_FRONTEND=noninteractive
      apt-get install -qq --no-install-recommends -o DPkg::Lock::Timeout=300
    members: >-
      {{ ansible_play_hosts | map('extract', hostvars) | selectattr('muster_is_member')
         | map(attribute='inventory_hostname') | list }}
  tasks:
    # The password is looked up by name, because Ansible prints a value that it cannot read as a template.
    - name: Check the variables
      ansible.builtin.assert:
        that:
          - muster_package is defined
          - muster_cluster is defined
          - muster_key_folder is defined
          - muster_admin is undefined or query('varnames', '^muster_admin_password$') | length > 0
          - muster_options | default([]) is not string
          - muster_host_options | default([]) is not string
        quiet: true

    - name: Install Python, which Ansible needs
      ansible.builtin.raw: test -x /usr/bin/python3 || { {{ apt_install }} python3 && echo installed-python; }
      register: python
      changed_when: "'installed-python' in python.stdout"

    - name: Look for the package
      ansible.builtin.command: dpkg-query --show --showformat=${db:Status-Status} muster
      register: package
      check_mode: false
      changed_when: false
      failed_when: package.rc > 1

    # An installed package stays, because an upgrade must wait for each host in turn.
    - name: Install the package
      when: package.stdout != 'installed'
      block:
        - name: Copy the package
          ansible.builtin.copy:
            src: "{{ muster_package }}"
            dest: /var/cache/muster.deb
            mode: "0644"

        - name: Install it with its dependencies
          ansible.builtin.shell: "{{ apt_install }} /var/cache/muster.deb && rm /var/cache/muster.deb"

    - name: Look for a node's data
      ansible.builtin.stat:
        path: /var/lib/muster/CURRENT
      register: data

    - name: Start a node that is stopped
      ansible.builtin.systemd:
        name: musterd
        state: started
      when: data.stat.exists

    - name: Ask the node for its cluster
      ansible.builtin.command: muster status --stale -o json
      register: status
      when: data.stat.exists
      check_mode: false
      changed_when: false

    - name: Note whether the node is a member
      vars:
        node: "{{ status.stdout | default('{}') | from_json }}"
      ansible.builtin.set_fact:
        muster_is_member: "{{ node.standing | default('') == 'member' }}"
        muster_cluster_id: "{{ node.cluster_id | default('') }}"
        muster_has_cluster: "{{ node.standing | default('standalone') != 'standalone' }}"

    - name: Refuse hosts of different clusters
      ansible.builtin.assert:
        that: members | map('extract', hostvars, 'muster_cluster_id') | unique | length <= 1
        fail_msg: These hosts are members of different clusters. Give each cluster its own inventory.
        quiet: true
      run_once: true

    - name: Refuse to form a second cluster
      ansible.builtin.assert:
        that: members | length > 0 or (ansible_play_hosts | length == groups.muster | length and not muster_has_cluster)
        fail_msg: None of these hosts is a member, but a cluster may exist. Include one of its members in the run.
        quiet: true

    # The first host of the inventory may be a replacement, so a member comes before it.
    - name: Choose the host that goes first
      ansible.builtin.group_by:
        key: muster_first
      when: inventory_hostname == (members + ansible_play_hosts) | first
      changed_when: false

- name: Set up the hosts, one at a time
  hosts: muster_first:muster
  serial: 1
  become: true
  gather_facts: false
  any_errors_fatal: true
  vars:
    ansible_pipelining: true
    is_first: "{{ inventory_hostname in groups.muster_first }}"
    joins: "{{ not is_first and not muster_is_member }}"
    user_roles: "{{ (users.stdout | default('{}') | from_json).operators | default([]) | map(attribute='role') | list }}"
    adds_admin: "{{ is_first and muster_admin is defined and 'admin' not in user_roles }}"
    key_folder: "{{ muster_key_folder | expanduser }}"
  tasks:
    - name: Say that the host would become a member
      ansible.builtin.debug:
        msg: This host would {{ 'join' if joins else 'form' }} the cluster {{ muster_cluster }}.
      when: ansible_check_mode and not muster_is_member
      changed_when: true

    - name: End the check of such a host
      ansible.builtin.meta: end_host
      when: ansible_check_mode and not muster_is_member

    - name: Create a join token
      ansible.builtin.command: muster cluster token create --ttl 10m
      delegate_to: "{{ groups.muster_first | first }}"
      register: token
      when: joins
      failed_when: false
      no_log: true

    - name: Stop if there is no token
      ansible.builtin.fail:
        msg: "{{ token.stderr_lines | default(token.msg) }}"
      when: joins and token.rc != 0

    # The first administrator may have left since, and must not come back with the next run.
    - name: Look for an administrator
      ansible.builtin.command: muster user list --stale -o json
      register: users
      when: is_first and muster_is_member
      check_mode: false
      changed_when: false

    - name: Run muster setup
      ansible.builtin.command:
        argv: >-
          {{ ['muster', 'setup', '-o', 'json', '--check' if ansible_check_mode else '--yes']
             + (['--join', '-'] if joins else ['--cluster', muster_cluster])
             + (['--admin', muster_admin, '--password-file', '-'] if adds_admin else [])
             + muster_options | default([]) + muster_host_options | default([]) }}
        stdin: "{{ token.stdout if joins else muster_admin_password if adds_admin else omit }}"
      register: muster_setup
      check_mode: false
      changed_when: (muster_setup.stdout | default('{}', true) | from_json).changed | default(false)
      failed_when: false
      no_log: true

    # The key is moved even if setup has failed after writing it. Its folder has no default, because this machine may be
    # a temporary one.
    - name: Look for recovery keys
      ansible.builtin.find:
        paths: /root
        patterns: muster-recovery.key*
        get_checksum: true
      register: key_files

    - name: Move the recovery keys to this machine
      when: key_files.matched > 0
      block:
        - name: Read the keys
          ansible.builtin.slurp:
            src: "{{ item.path }}"
          loop: "{{ key_files.files }}"
          register: recovery_keys
          no_log: true

        - name: Make the folder for the keys
          ansible.builtin.file:
            path: "{{ key_folder }}"
            state: directory
            mode: "0700"
          delegate_to: localhost
          become: false

        # The checksum in the name keeps a new cluster's key from replacing the one that opens older backups.
        - name: Write the keys
          ansible.builtin.copy:
            content: "{{ item.content | b64decode }}"
            dest: "{{ key_folder }}/{{ muster_cluster }}-{{ item.item.checksum[:12] }}.key"
            mode: "0600"
          loop: "{{ recovery_keys.results }}"
          register: key_copies
          delegate_to: localhost
          become: false
          diff: false
          no_log: true

        - name: Read the copies back
          ansible.builtin.stat:
            path: "{{ key_folder }}/{{ muster_cluster }}-{{ item.checksum[:12] }}.key"
          loop: "{{ key_files.files }}"
          loop_control:
            label: "{{ item.path }}"
          register: key_checks
          delegate_to: localhost
          become: false

        - name: Delete each key on the host whose copy is whole
          ansible.builtin.file:
            path: "{{ item.item.path }}"
            state: absent
          loop: "{{ key_checks.results }}"
          loop_control:
            label: "{{ item.item.path }}"
          when: item.stat.checksum | default('') == item.item.checksum

    # Setup prints no secret. What the doctor finds after a complete setup must not hold up the other hosts, which may be
    # the remedy. The last play reports it.
    - name: Stop if setup has failed
      ansible.builtin.fail:
        msg: "{{ muster_setup.stderr_lines | default(muster_setup.msg) }}"
      when:
        - muster_setup.rc | default(1) != 0
        - not (muster_setup.stdout | default('{}', true) | from_json).complete | default(false)

- name: Report what needs attention
  hosts: muster
  become: true
  gather_facts: false
  vars:
    result: "{{ muster_setup.stdout | default('{}', true) | from_json }}"
  tasks:
    # Setup's own check is out of date by now: it ran before the later hosts had joined.
    - name: Check each host
      ansible.builtin.command: muster doctor -o json
      register: doctor
      when: result.complete | default(false)
      changed_when: false
      failed_when: false

    - name: Say where to sign in, where the recovery key is, and what is still open
      vars:
        copies: "{{ key_copies.results | default([]) }}"
        summary: |-
          {% if result.page_url | default('') %}
          The web interface: {{ result.page_url }}
          {% if result.host_page_url != result.page_url %}
          Without the load balancer: {{ result.host_page_url }}
          {% endif %}
          {% endif %}
          {% for copy in copies %}
          The recovery key: {{ copy.dest }} on the machine that runs Ansible. Keep it safe: no host has it.
          {% endfor %}
          {% for one in (doctor.stdout | default('{}', true) | from_json).findings | default([]) %}
          {% if one.verdict in ['warning', 'failure'] %}
          {{ one.verdict }}: {{ one.what }}
          {% if one.remedy | default('') %}
            How to fix: {{ one.remedy }}
          {% endif %}
          {% endif %}
          {% endfor %}
      ansible.builtin.debug:
        msg: "{{ summary.splitlines() }}"
      when: result.complete | default(false)

    - name: Fail if the doctor reports a failure, an option had no effect, or a mail or a copy has failed
      ansible.builtin.fail:
        msg: "{{ muster_setup.stderr_lines + doctor.stderr_lines | default([]) }}"
      when: muster_setup.rc | default(0) != 0 or doctor.rc | default(0) not in [0, 7]
