# The image of the members. Build context: the root of the repository, or dist/js of the package; what it may hold is
# listed in node-image/Dockerfile.dockerignore. `npm run image` builds it; docs/development/image.md describes the arguments.
#   docker build --platform linux/arm64 -f node-image/Dockerfile .
#
# Everything that runs during the build runs on the builder's own platform, without emulation.
# If the registries are behind a proxy with a CA of its own, pass that CA (PEM) as the secret "ca": npm, Node and Go
# trust it then.

# Base images have full names, because Podman may not resolve short ones.
# They are pinned by digest, because a tag can move to another image. These are node:24.21.0 and
# golang:1.26.9, each for all platforms. Newer ones:
# docker buildx imagetools inspect node:24-bookworm-slim
ARG NODE_DIGEST=@sha256:d6aa754f16b3197301076f047b5def2f02ea1dbbc2ca920407d46d7ec7f87b20
ARG GO_DIGEST=@sha256:d9c68c2c51161e12fd77e4c6320687c9cd86e1af1e3ad6e6cd63ff970641453c
# The Go that compiles etcd and the Node in the finished image are newer: see GO_TOOLCHAIN and image/node.ts.
ARG VERSION=0.9.0

FROM --platform=$BUILDPLATFORM docker.io/library/node:24-bookworm-slim${NODE_DIGEST} AS packages
WORKDIR /src
COPY node-image/generated/package.json node-image/generated/package-lock.json ./
RUN --mount=type=secret,id=ca --mount=type=cache,target=/root/.npm \
    if [ -s /run/secrets/ca ]; then export NODE_EXTRA_CA_CERTS=/run/secrets/ca; fi; \
    npm ci --ignore-scripts --no-audit --no-fund

# etcd comes from the official release if its SHA-256 is pinned and it can be fetched. Otherwise it is built from the Go
# module proxy, with every module pinned by the go.sum of its version. The source `directory` takes binaries from
# node-image/etcd-binaries in the build context.
FROM --platform=$BUILDPLATFORM docker.io/library/golang:1.26-bookworm${GO_DIGEST} AS etcd
ARG TARGETOS
ARG TARGETARCH
ARG ETCD_SOURCES=release,go
ARG ETCD_VERSIONS=
ARG ETCD_PATCHES=
ARG GOPROXY
# Go fetches this toolchain and verifies it with its checksum database. With +auto it fetches a later one if an added
# etcd patch requires that: https://go.dev/doc/toolchain
ARG GO_TOOLCHAIN=go1.26.12+auto
ENV GOTOOLCHAIN=$GO_TOOLCHAIN NODE_USE_ENV_PROXY=1
WORKDIR /src
COPY --from=packages /usr/local/bin/node /usr/local/bin/node
COPY --from=packages /src/node_modules/zod node_modules/zod
COPY --from=packages /src/package.json ./
COPY contracts contracts
COPY node-image node-image
RUN --mount=type=secret,id=ca --mount=type=cache,target=/go/pkg/mod --mount=type=cache,target=/root/.cache/go-build \
    if [ -s /run/secrets/ca ]; then export NODE_EXTRA_CA_CERTS=/run/secrets/ca SSL_CERT_FILE=/run/secrets/ca; fi; \
    node node-image/image/build-etcd/main.ts /out "$TARGETOS" "$TARGETARCH" "$ETCD_SOURCES" $ETCD_VERSIONS

# Node, the programs that the nanny's shell scripts need, and their libraries. The stage `node` has the platform of the finished
# image, so its programs are never run: root-files.ts only copies its files.
FROM docker.io/library/node:24-bookworm-slim${NODE_DIGEST} AS node

FROM packages AS root
# Without this, buildah reuses the layer of another platform: its cache ignores the source of a mount.
ARG TARGETARCH
COPY node-image/image node-image/image
RUN --mount=type=bind,from=node,target=/node --mount=type=secret,id=ca --mount=type=cache,target=/root/.npm \
    if [ -s /run/secrets/ca ]; then export NODE_EXTRA_CA_CERTS=/run/secrets/ca; fi; \
    node node-image/image/root-files.ts /node /out /usr/local/bin/node /bin/sh /bin/sleep /usr/bin/awk && \
    node node-image/image/node.ts "$TARGETARCH" /out/usr/local/bin/node && \
    printf '%s\n' root:x:0:0:root:/:/bin/sh nanny:x:10001:10001:nanny:/:/bin/sh >/out/etc/passwd && \
    printf '%s\n' root:x:0: nanny:x:10001: >/out/etc/group

FROM packages AS nanny
ARG VERSION
COPY contracts contracts
COPY node-image node-image
COPY --from=etcd /out/etcd.json /tmp/etcd.json
# The scripts have the mode of their sources, which depends on the umask of the checkout.
RUN mkdir -p /out/nanny /out/lib/etcd /out/lib/nanny-work && chmod 0770 /out/lib/* && \
    node node-image/image/nanny-main.ts /tmp/etcd.json /out/nanny "$VERSION" && chmod -R a+rX /out/nanny

FROM scratch
# The first step must differ between platforms. Otherwise buildah 1.28 can reuse the cached step of another platform,
# and the image inherits that architecture (checked in test/package/trial.ts).
COPY --from=root /out /
COPY --from=etcd /out/etcd /opt/etcd
COPY --from=nanny /out/nanny /opt/nanny
COPY --from=nanny --chown=10001:10001 /out/lib/ /var/lib/
ARG ETCD_VERSIONS=
ARG VERSION
ARG REVISION=unknown
ARG CREATED=
LABEL org.opencontainers.image.title="etcd-nanny node image" \
      org.opencontainers.image.description="One etcd member and the nanny that watches over it" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.base.name="docker.io/library/node:24-bookworm-slim" \
      org.opencontainers.image.version="$VERSION" \
      org.opencontainers.image.revision="$REVISION" \
      org.opencontainers.image.created="$CREATED" \
      etcd-nanny.etcd-versions="$ETCD_VERSIONS"
# Keeps these folders writable under a read-only root. On ECS, the container volume-owner sets their owner.
VOLUME /var/lib/etcd
VOLUME /var/lib/nanny-work
ENV PATH=/usr/local/bin:/usr/bin:/bin NANNY_ETCD_DIR=/opt/etcd NANNY_DATA_DIR=/var/lib/etcd NANNY_RUN_DIR=/dev/shm NODE_ENV=production
# The same as nannyEnvironment in node-image/bundle.ts: a test compares them.
ENV MALLOC_ARENA_MAX=1 MALLOC_MMAP_THRESHOLD_=131072
USER 10001:10001
EXPOSE 2377 2378 2379 2380 2381
STOPSIGNAL SIGTERM
# The same script as healthCheckScript in lib/health-check.ts: a test compares them.
HEALTHCHECK --interval=60s --timeout=10s --start-period=60s --retries=3 CMD ["node","-e","const all=Object.values(require('os').networkInterfaces()).flat().filter(i=>i.family==='IPv4');const connect=({address})=>new Promise((ok,no)=>require('net').connect(2378,address,ok).on('error',no));Promise.any(all.map(connect)).then(()=>process.exit(0),()=>process.exit(1))"]
# The same as containerCommand in node-image/bundle.ts: a test compares them.
ENTRYPOINT ["/bin/sh", "/opt/nanny/keeper.sh", "node", "--max-semi-space-size=4", "--max-old-space-size=48", "/opt/nanny/nanny.mjs"]
