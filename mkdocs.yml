# The documentation site. Build it with tools/build/site.
site_name: Sluice
site_description: A Kafka proxy that you can reconfigure under load, and safe rolling restarts of Kafka clusters.
site_url: !ENV [SITE_URL, ""]
site_dir: target/site
# Keeps the pages browsable without a web server.
use_directory_urls: false

theme:
  name: material
  custom_dir: tools/build/mkdocs/theme
  # Web fonts would be loaded from another host.
  font: false
  logo: icon.svg
  favicon: icon.svg
  palette:
    - { media: "(prefers-color-scheme: light)", scheme: default, primary: custom, accent: custom }
    - { media: "(prefers-color-scheme: dark)", scheme: slate, primary: custom, accent: custom }
  features: [content.code.copy, navigation.footer, navigation.sections, navigation.tabs, toc.integrate]
extra_css: [site.css]

hooks: [tools/build/mkdocs/hooks.py]
plugins:
  - search:
      # Also splits configuration keys and options, so that drainTimeout finds virtualClusters[].drainTimeout.
      separator: '[\s\-,:;=\[\]()"`/]+|\.(?!\d)|&[lg]t;'
markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc: { permalink: true }

# Every warning fails the build.
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
# adr/README.md lists them.
not_in_nav: /adr/0*.md

nav:
  - Overview:
      - Home: README.md
      - Install: install.md
      - Does it work with my Kafka?: deployments.md
      - Guarantees: guarantees.md
      - Limitations: limitations.md
  - Proxy:
      - Get started: proxy/getting-started.md
      - Virtual cluster lifecycle: proxy/lifecycle.md
      - Proxy running clients: proxy/adoption.md
      - Connect:
          - SASL: proxy/sasl.md
          - Kerberos: proxy/kerberos.md
          - Broker credentials: proxy/logins.md
          - TLS: proxy/tls.md
          - Client certificates: proxy/client-certificates.md
          - Ports and addresses: proxy/ports.md
          - SNI routing: proxy/sni.md
          - Tunnels and PrivateLink: proxy/tunnels.md
      - Operate:
          - Change the configuration: proxy/reload.md
          - Restart, drain and stop: proxy/drain.md
          - Upgrade: proxy/upgrade.md
          - Monitor: proxy/monitoring.md
          - Troubleshoot: proxy/troubleshooting.md
      - Filters:
          - Add filters: proxy/filters.md
          - Write a filter: proxy/custom-filters.md
      - Deploy:
          - Production checklist: proxy/production.md
          - High availability: proxy/high-availability.md
          - Kubernetes: proxy/kubernetes.md
          - Secrets on Kubernetes: proxy/kubernetes-secrets.md
          - Migrate from Kroxylicious: proxy/migrating-from-kroxylicious.md
  - Roller:
      - Get started: roller/getting-started.md
      - How a roll works: roller/concepts.md
      - Prepare:
          - Secured clusters: roller/secured-clusters.md
          - Kerberos and OAuth: roller/kerberos.md
          - Client impact: roller/client-impact.md
          - Bad changes: roller/bad-changes.md
          - Production checklist: roller/production.md
      - Operate:
          - Change the configuration: roller/config-changes.md
          - Patch hosts every week: roller/weekly-patching.md
          - Hooks and reboots: roller/maintenance.md
          - Checks on a host: roller/hosts.md
          - Upgrade Kafka: roller/upgrades.md
          - Roll a large cluster: roller/large-clusters.md
          - Ansible and scripts: roller/scripts.md
          - Missing and stopped nodes: roller/node-discovery.md
          - Troubleshoot: roller/troubleshooting.md
      - Kubernetes:
          - Roll pods: roller/kubernetes.md
          - Pipelines: roller/pipelines.md
          - Volumes, probes and scaling: roller/kubernetes-changes.md
          - Node drains: roller/node-drains.md
          - Strimzi: roller/strimzi.md
          - Bitnami: roller/bitnami.md
  - Reference:
      - Commands: reference/commands.md
      - Configuration: reference/configuration.md
      - Metrics: reference/metrics.md
      - Grafana and alerts: source/deploy/monitoring/README.md
      - The proxy's status: reference/proxy-status.md
      - Client errors: reference/client-errors.md
      - What AuditLog records: reference/audit-log.md
      - Client compatibility: reference/compatibility.md
      - Kafka APIs: reference/apis.md
      - Tenant APIs: reference/tenant-apis.md
      - Filter API guarantees: reference/filter-guarantees.md
      - Your own restart commands: reference/own-commands.md
      - Safety rules: reference/safety-rules.md
      - What "OK" means: reference/node-checks.md
      - Configuration changes: reference/config-changes.md
      - Special cases of hooks: reference/hooks.md
      - Node states: reference/node-states.md
      - Bad change results: reference/bad-changes.md
      - Glossary: reference/glossary.md
      - Dependencies: reference/dependencies.md
  - Design:
      - Architecture: design/architecture.md
      - Closing connections: design/closing-connections.md
      - Roller: design/roller.md
      - Security: design/security.md
      - Performance: design/performance.md
      - Testing: design/testing.md
      - Origins: design/origins.md
      - Decision records: adr/README.md
