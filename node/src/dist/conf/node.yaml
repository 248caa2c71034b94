# One of three secured nodes. Only node.id differs between them.
# To check this file: flotilla node --config FILE --check
node.id: 1
node.dir: /var/lib/flotilla

# ID@HOST:GRPC-PORT:RAFT-PORT. Allow only the nodes to reach the Raft port.
cluster.nodes: 1@a.example:9095:9097,2@b.example:9095:9097,3@c.example:9095:9097

# The file that "flotilla certs init" writes.
security.cluster-file: /etc/flotilla/cluster.pem

# For Kafka clients, remove the # below. They are told this node's host in cluster.nodes, unless you set kafka.advertised.
#kafka.port: 9092

# /live, /ready and /metrics
http.host: 0.0.0.0
http.port: 9096
# The web console, over HTTPS
http.console.port: 9098
