# The image that the generated Kubernetes manifests name. It runs under any user id, and with a read-only root if /tmp is
# writable.
#   docker build -t zkops:local .
# Another base image needs Node, npm, sh and tar. Node has its own list of CA certificates.
ARG BASE_IMAGE=docker.io/library/node:26-bookworm-slim

FROM ${BASE_IMAGE} AS build
USER 0
WORKDIR /build
COPY package.json package-lock.json ./
RUN npm ci --include=dev --ignore-scripts --no-audit --no-fund
COPY . .
# The tarball bundles all dependencies except the optional native packages. Its modes depend on the umask of the clone.
RUN npm pack --loglevel=warn && tar -xzf zkops-*.tgz && chmod -R u=rwX,go=rX package && chmod 755 package/bin/run.js

FROM ${BASE_IMAGE}
USER 0
COPY --from=build /build/package /opt/zkops
# A new Docker volume inherits the mode of /state, so any user can keep journals and undo files in it.
RUN ln -s /opt/zkops/bin/run.js /usr/local/bin/zkops && mkdir -m 1777 /state
ENV XDG_STATE_HOME=/state
# This is the user of the official ZooKeeper image. Kubernetes can verify runAsNonRoot only for a numeric id.
USER 1000:1000
ENTRYPOINT ["zkops"]
CMD ["--help"]
