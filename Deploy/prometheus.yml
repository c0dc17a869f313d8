# A part of prometheus.yml: scrapes the nodes of one cluster.
rule_files: [alerts.yml]
scrape_configs:
  - job_name: jobboard
    # The nodes say themselves to which cluster they belong.
    honor_labels: true
    # For a cluster without TLS, remove the next three keys. Prometheus's user must be able to read both files. The token:
    #   jobboard tokens add prometheus --roles read --access-file access.json --file jobboard.token
    scheme: https
    tls_config: {ca_file: jobboard-ca.pem}
    authorization: {credentials_file: jobboard.token}
    static_configs:
      # The hosts as in the cluster file, since the certificates name those.
      - targets: ["10.0.0.1:7301", "10.0.0.2:7301", "10.0.0.3:7301"]
        # For the series "up", which Prometheus makes itself: the cluster's name as in the cluster file.
        labels: {cluster: orders}
