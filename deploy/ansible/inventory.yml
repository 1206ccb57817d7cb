# An example inventory for muster.yml. docs/guides/ansible.md explains the variables.
#
# SPDX-License-Identifier: Apache-2.0
muster:
  hosts:
    node1:
    node2:
    node3:
  vars:
    ansible_user: root
    muster_package: /srv/packages/muster.deb
    muster_cluster: hq
    # It gets the only copy of the recovery key, so it must last.
    muster_key_folder: ~/muster-keys
    muster_options:
      - --gateway=esa1=564D0A1B2C3D-FFFF
      - --timezone=Europe/Berlin
      - --keep-mail=90
      - --keep-web=7
    # Keep muster_admin_password in a vault.
    muster_admin: ann
