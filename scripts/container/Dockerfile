# Builds the Debian package from this clone, and installs it into a small image. See docs/use/install.md.
#
#   docker build -t cairn -f scripts/container/Dockerfile .
ARG BASE=docker.io/library/debian:12-slim

FROM ${BASE} AS build
COPY . /src
RUN cd /src && chmod -R a+rx scripts && scripts/package.sh

FROM ${BASE}
COPY --from=build /src/build/cairn_*.deb /tmp/
# A new volume takes the owner of its mount point. compose.yaml mounts the nodes' volumes below /setup.
RUN apt-get update \
 && apt-get install -y --no-install-recommends /tmp/cairn_*.deb python3 tmux \
 && rm -rf /tmp/cairn_*.deb /var/lib/apt/lists/* /var/cache/apt/* \
 && useradd --uid 10001 --home-dir /data --no-create-home cairn \
 && install -d -o cairn -g cairn /data /setup/node1 /setup/node2 /setup/node3
# The guided tour, and the modules that it imports.
COPY tests/recovery/tour.py tests/recovery/tour_guide.py /opt/tour/recovery/
COPY tests/harness/*.py /opt/tour/harness/
RUN printf '#!/bin/sh\nCAIRN_PROGRAM=/usr/bin/cairn exec python3 -B /opt/tour/recovery/tour.py\n' >/usr/local/bin/cairn-tour \
 && chmod -R a+rx /opt/tour /usr/local/bin/cairn-tour
USER 10001:10001
ENV HOME=/data LANG=C.UTF-8
WORKDIR /data
ENTRYPOINT ["cairn"]
CMD ["help"]
