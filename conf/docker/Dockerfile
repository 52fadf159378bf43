# An image with the files of the Debian package. See docs/operate/install.md#docker.
#
#   scripts/package
#   docker build -f conf/docker/Dockerfile -t ringkv:local target/package
ARG BASE=docker.io/library/debian:13-slim
# An image that was built before with --target runtime can take the place of the first two stages.
ARG RUNTIME=runtime

# A Java runtime with only the modules for RingKV, and for JMX, agents, jcmd and flight recordings. Java's package needs the directory man1.
FROM $BASE AS jdk
RUN mkdir -p /usr/share/man/man1 \
    && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends openjdk-25-jdk-headless \
    && jlink --output /opt/java --compress zip-6 --no-header-files --no-man-pages --exclude-files '**.debuginfo' --add-modules \
       java.instrument,java.logging,java.naming,java.scripting,java.sql,java.net.http,jdk.charsets,jdk.httpserver,jdk.jcmd,jdk.management.agent,jdk.management.jfr,jdk.naming.dns,jdk.net,jdk.unsupported,jdk.zipfs

# The user gets a fixed id, so that volumes stay usable with later images. The health check of compose.yaml uses openssl.
FROM $BASE AS runtime
RUN groupadd --gid 10001 ringkv \
    && useradd --no-log-init --uid 10001 --gid ringkv --home-dir /var/lib/ringkv ringkv \
    && install -d -o ringkv -g ringkv -m 0750 /var/lib/ringkv \
    && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends openssl \
    && apt-get clean \
    && rm -rf /var/lib/apt/lists/*
COPY --from=jdk /opt/java /opt/java
ENV PATH=/opt/java/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin

FROM $RUNTIME
# Unpacked, because an installation would add Debian's whole Java. The last commands create the class data archive and train the AOT cache,
# and delete the second archive, which only speeds up short commands. OpenShift runs an image as any user of the group 0.
RUN --mount=type=bind,target=/package \
    set -- /package/ringkv_*_all.deb \
    && { [ $# = 1 ] || { echo "Keep only one of these packages: $*" >&2; exit 1; }; } \
    && dpkg-deb --fsys-tarfile "$1" | tar -x -C / ./usr/bin/ringkv ./usr/lib/ringkv ./usr/share/doc/ringkv ./etc/ringkv \
    && rm /usr/lib/ringkv/lib/*-osx-*.jar /usr/lib/ringkv/lib/*-windows-*.jar \
    && XDG_CACHE_HOME=/var/cache RINGKV_CLASS_DATA=make ringkv version \
    && ls /var/cache/ringkv/cds/*/*.jsa /var/cache/ringkv/cds/*/*.aot \
    && rm /var/cache/ringkv/cds/*/*.client* \
    && install -d -o ringkv -g root -m 0770 /var/lib/ringkv /var/lib/ringkv/keys

# A published port does not lead to the container's loopback.
ENV RINGKV_DEFAULT_LISTEN_HOST=0.0.0.0
ENV RINGKV_DEFAULT_KEY=/etc/ringkv/cluster.key,/var/lib/ringkv/keys/cluster.key
USER 10001:10001
WORKDIR /var/lib/ringkv
VOLUME /var/lib/ringkv
EXPOSE 7400-7403 7406-7407 8400-8403
ENTRYPOINT ["ringkv"]
CMD ["--help"]
