# Three nodes on one machine. Their ports are published on loopback only, since there is no TLS and clients are not
# authenticated. Docs/Security.md says how to add both.
name: jobboard

x-node: &node
  image: jobboard:local
  pull_policy: never
  restart: unless-stopped
  # A node waits up to 60 s for its disk when it stops.
  stop_grace_period: 90s
  # For data that is older than format 6: JOBBOARD_SERVE_UPGRADE=true docker compose up -d --build
  environment: {JOBBOARD_SERVE_UPGRADE: "${JOBBOARD_SERVE_UPGRADE:-false}"}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  depends_on:
    secret: {condition: service_completed_successfully}

services:
  # Builds the image, and creates the cluster secret at the first start.
  secret:
    image: jobboard:local
    build: ../..
    entrypoint: [sh, -c, "test -e /var/lib/jobboard-secret/secret || jobboard secret new --file /var/lib/jobboard-secret/secret"]
    network_mode: none
    healthcheck: {disable: true}
    volumes: ["secret:/var/lib/jobboard-secret"]

  node1:
    <<: *node
    hostname: node1
    ports: ["127.0.0.1:7201:7201", "127.0.0.1:7301:7301"]
    volumes:
      - ./cluster.json:/etc/jobboard/cluster.json:ro
      - secret:/var/lib/jobboard-secret:ro
      - node1:/var/lib/jobboard

  node2:
    <<: *node
    hostname: node2
    ports: ["127.0.0.1:7202:7201", "127.0.0.1:7302:7301"]
    volumes:
      - ./cluster.json:/etc/jobboard/cluster.json:ro
      - secret:/var/lib/jobboard-secret:ro
      - node2:/var/lib/jobboard

  node3:
    <<: *node
    hostname: node3
    ports: ["127.0.0.1:7203:7201", "127.0.0.1:7303:7301"]
    volumes:
      - ./cluster.json:/etc/jobboard/cluster.json:ro
      - secret:/var/lib/jobboard-secret:ro
      - node3:/var/lib/jobboard

volumes:
  secret:
  node1:
  node2:
  node3:
