# An image with the Debian package. It was validated, but never built or run; see docs/operate/install.md#docker.
#
#   scripts/package
#   docker build -f conf/docker/Dockerfile -t ringkv:local target/package
FROM debian:12-slim

# The user gets a fixed id, so that volumes stay usable with later images. Java's package needs the directory man1.
# The installation also creates the class data archive.
RUN --mount=type=bind,target=/package \
    groupadd --gid 10001 ringkv \
    && useradd --no-log-init --uid 10001 --gid ringkv --home-dir /var/lib/ringkv ringkv \
    && mkdir -p /usr/share/man/man1 \
    && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends /package/ringkv_*_all.deb \
    && rm -rf /var/lib/apt/lists/*

USER 10001:10001
WORKDIR /var/lib/ringkv
VOLUME /var/lib/ringkv
EXPOSE 7400-7403 7406-7407 8400-8403
ENTRYPOINT ["ringkv"]
CMD ["--help"]
