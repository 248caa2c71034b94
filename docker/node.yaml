# Settings that all containers share. The rest comes from the environment: FLOTILLA_NODE_ID, and
# FLOTILLA_CLUSTER_NODES as id@host:9095:9097,... (the same list on each node).
node: {dir: /var/lib/flotilla}
grpc: {host: 0.0.0.0}
raft: {host: 0.0.0.0}
http: {host: 0.0.0.0, port: 9096, console.port: 9098}
