FROM docker.io/library/swift:6.3-bookworm AS build
WORKDIR /source
COPY . .
# --quick shortens the build and starts no nodes; see Scripts/package.
ARG PACKAGE_OPTIONS=
RUN Scripts/package $PACKAGE_OPTIONS tarball && mkdir /tree && tar -C /tree --strip-components=1 -xzf dist/*.tar.gz

FROM docker.io/library/debian:bookworm-slim
# Schedules read their time zones from /usr/share/zoneinfo.
RUN apt-get update && apt-get install -y --no-install-recommends tzdata && rm -rf /var/lib/apt/lists/*
RUN useradd --uid 10001 --user-group --no-create-home --home-dir /var/lib/jobboard --shell /usr/sbin/nologin jobboard \
    && install -d -o jobboard -g jobboard -m 700 /var/lib/jobboard /var/lib/jobboard-secret
COPY --from=build /tree/bin /usr/local/bin
COPY --from=build /tree/share/doc /usr/local/share/doc
# One node, with TLS and tokens that its first start generates. Mount another cluster file here to run a node of a cluster.
COPY Deploy/docker/single-node.json /etc/jobboard/cluster.json
# For a volume that has run without them, unless the cluster file above is no longer the same as this copy.
COPY Deploy/docker/single-node-insecure.json /etc/jobboard/insecure.json
COPY Deploy/docker/single-node.json /usr/local/share/jobboard/single-node.json
COPY Deploy/docker/jobboard /usr/local/lib/jobboard/jobboard
ENV PATH=/usr/local/lib/jobboard:$PATH
ENV JOBBOARD_CONFIG=/etc/jobboard/cluster.json JOBBOARD_NODE=auto JOBBOARD_DATA=/var/lib/jobboard
# A number, so that Kubernetes can verify runAsNonRoot.
USER 10001:10001
VOLUME /var/lib/jobboard
EXPOSE 7101 7101/udp 7201 7301
HEALTHCHECK --interval=10s --timeout=10s --start-period=10s CMD jobboard check livez --timeout 8s || exit 1
ENTRYPOINT ["jobboard"]
CMD ["serve"]
