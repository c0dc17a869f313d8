# Three nodes on one machine, with TLS and tokens. To get the authority and the administrator's token:
#
#   docker compose cp node1:/var/lib/jobboard-secret/generated/client/. jobboard-client
#
# A cluster that was created without them runs with cluster-insecure.json; see Docs/Install.md#an-older-volume.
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
  # Builds the image, and creates the credentials at the first start. Later starts renew the certificates.
  secret:
    image: jobboard:local
    build: ../..
    command: [prepare]
    network_mode: none
    healthcheck: {disable: true}
    volumes:
      - ./cluster.json:/etc/jobboard/cluster.json:ro
      - secret:/var/lib/jobboard-secret

  node1:
    <<: *node
    hostname: node1
    ports: ["127.0.0.1:7201:7201", "127.0.0.1:7301:7301"]
    volumes:
      - ./cluster.json:/etc/jobboard/cluster.json:ro
      - ./cluster-insecure.json:/etc/jobboard/insecure.json:ro
      - secret:/var/lib/jobboard-secret:ro
      - node1:/var/lib/jobboard

  node2:
    <<: *node
    hostname: node2
    ports: ["127.0.0.1:7202:7201", "127.0.0.1:7302:7301"]
    volumes:
      - ./cluster.json:/etc/jobboard/cluster.json:ro
      - ./cluster-insecure.json:/etc/jobboard/insecure.json:ro
      - secret:/var/lib/jobboard-secret:ro
      - node2:/var/lib/jobboard

  node3:
    <<: *node
    hostname: node3
    ports: ["127.0.0.1:7203:7201", "127.0.0.1:7303:7301"]
    volumes:
      - ./cluster.json:/etc/jobboard/cluster.json:ro
      - ./cluster-insecure.json:/etc/jobboard/insecure.json:ro
      - secret:/var/lib/jobboard-secret:ro
      - node3:/var/lib/jobboard

volumes:
  secret:
  node1:
  node2:
  node3:
