# The Flotilla image. docker/build.sh stages the files that are copied here and builds the image. To build manually:
#   docker build -t flotilla/flotilla docker/target/stage
# The base image needs Java 25 or newer at JAVA_HOME or in PATH, and bash.
ARG BASE_IMAGE=eclipse-temurin:25-jre

# Ahead-of-time caches work only with the JVM that created them, so the image's JVM creates them.
FROM ${BASE_IMAGE} AS prepared
COPY flotilla /opt/flotilla/
RUN /opt/flotilla/flotilla prepare

FROM ${BASE_IMAGE}
ARG VERSION=unknown
ARG REVISION=unknown
LABEL org.opencontainers.image.title="Flotilla" \
      org.opencontainers.image.description="A clustered event broker: topics, partitions, replicas, consumer groups" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"
COPY --from=prepared /opt/flotilla /opt/flotilla
# The other two folders are mount points for the cluster file and the metrics token: see docker/compose.yaml.
RUN ln -s /opt/flotilla/flotilla /usr/local/bin/flotilla \
 && mkdir -p /var/lib/flotilla /etc/flotilla-secret /etc/flotilla-metrics \
 && chown 10001:10001 /var/lib/flotilla /etc/flotilla-secret /etc/flotilla-metrics
ENV HOME=/tmp
USER 10001:10001
# The data: the only folder that must be persistent. Native libraries are unpacked there, so do not mount it noexec.
# The command line also writes to /tmp.
VOLUME /var/lib/flotilla
# gRPC for clients and nodes, HTTP for /live, /ready and /metrics, Raft between nodes, the console of a secured cluster.
EXPOSE 9095 9096 9097 9098
# Kafka clients, with "up" or FLOTILLA_KAFKA_PORT=9092.
EXPOSE 9092
STOPSIGNAL SIGTERM
# Healthy when this node serves requests and its replicas have caught up. A new disk is rebuilt first.
# Once the node has been ready, the check depends on no other node.
HEALTHCHECK --interval=5s --timeout=5s --start-period=60m --retries=3 CMD ["/opt/flotilla/health", "ready"]
ENTRYPOINT ["/opt/flotilla/entrypoint"]
CMD ["node"]
