# The manual that muster-web serves at /manual/. docs/developers/manual.md describes how it is built.
site_name: muster manual
site_dir: build/manual
use_directory_urls: false
theme:
  name: null
  custom_dir: client/web/manual/theme
hooks:
  - client/web/manual/hooks.py
plugins: []
markdown_extensions:
  - sane_lists
  - toc:
      anchorlink: true
  - tables:
      # The content security policy forbids style attributes.
      use_align_attribute: true

nav:
  - Contents: README.md
  - Getting started:
      - Requirements: start/requirements.md
      - Try muster: start/try.md
      - How muster works: start/concepts.md
      - Install: start/install.md
  - Guides:
      - Troubleshooting: guides/troubleshooting.md
      - For the help desk and mail team:
          - Answer a help-desk call: guides/helpdesk.md
          - Trace a message: guides/trace-message.md
          - Release or delete held mail: guides/quarantines.md
          - Make a report: guides/report.md
      - For security analysts:
          - Investigate phishing: guides/investigate-phishing.md
          - Contain a campaign: guides/contain-campaign.md
          - Block a sender: guides/block-sender.md
          - Collect reported mail: guides/mailbox.md
          - Handle alerts: guides/alerts.md
      - "For administrators: connect":
          - Connect a gateway (ESA): guides/connect-esa.md
          - Connect a web proxy (WSA): guides/connect-wsa.md
          - Connect an SMA: guides/connect-sma.md
          - Import old logs: guides/import-logs.md
          - Connect Cisco XDR: guides/connect-xdr.md
          - Cisco XDR 統合ガイド: guides/connect-xdr.ja.md
          - Export to Cisco XDR: guides/export.md
          - Let Cisco XDR search: guides/relay.md
          - Load a database or SIEM: guides/database.md
      - "For administrators: operate":
          - Manage users: guides/users.md
          - Sign in with LDAP: guides/directory.md
          - Set up single sign-on: guides/single-sign-on.md
          - Get notices: guides/notices.md
          - Monitor with Prometheus: guides/monitoring.md
          - Set the retention: guides/retention.md
          - Archive in OpenSearch: guides/archive.md
          - Install with Ansible: guides/ansible.md
          - Back up and restore: guides/backup.md
          - Replace a host: guides/replace-host.md
          - Recover a cluster: guides/recovery.md
          - Upgrade: guides/upgrade.md
          - Stop using muster: guides/uninstall.md
  - Reference:
      - Look something up:
          - Commands: reference/commands.md
          - Settings: reference/configuration.md
          - Problems: reference/problems.md
          - Refusals: reference/refusals.md
          - Notes, caveats and findings: reference/notes.md
          - Limits: reference/limits.md
          - Glossary: reference/glossary.md
      - Searching:
          - Search: reference/search.md
          - Search fields: reference/search-fields.md
          - Reports: reference/reports.md
          - The help-desk role: reference/helpdesk.md
          - The web interface: reference/web.md
      - Investigating:
          - Triage: reference/triage.md
          - What became of a message: reference/deliveries.md
          - Affected people: reference/affected.md
          - Cases: reference/casebook.md
          - The pivot menu: reference/pivot.md
          - Blocklists and quarantines: reference/remediation.md
          - Alerts: reference/alerts.md
      - Appliances:
          - Receiving logs: reference/appliances.md
          - Log formats: reference/logs.md
          - Logins: reference/appliance-access.md
      - Cisco XDR:
          - What is sent: reference/cloud.md
          - Registration: reference/registration.md
      - The cluster:
          - Members: reference/cluster.md
          - Records and retention: reference/records.md
          - The archive: reference/archive.md
          - Notices: reference/notices.md
          - Files: reference/formats.md
          - Older releases: reference/compatibility.md
      - Security:
          - Roles and threats: reference/security.md
          - Users, certificates and keys: reference/access.md
          - The access log: reference/access-log.md
      - Scripts:
          - HTTP API: reference/api.md
          - RPC methods and fields: reference/rpc.md
      - Benchmarks: developers/benchmarks.md
