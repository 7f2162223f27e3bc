# Copyright 2026 The gausskit Authors
# SPDX-License-Identifier: Apache-2.0

# A database image for "engine: opengauss". Any image works that has a shell and sets GAUSSHOME, and whose
# programs every user may run. Unpack the server's binary release into the directory opengauss, copy
# upgrade_sql.tar.gz from the openGauss-All bundle there too, and set BASE to the distribution that the release was built for.
# PACKAGES lists the libraries that the release needs, under that distribution's names. For backups in S3, add rclone
# to it, or copy that program to /usr/local/bin:
#
#   podman build -f opengauss.Containerfile --build-arg BASE=... -t opengauss:7.0.0 .
ARG BASE=docker.io/openeuler/openeuler:22.03-lts
FROM $BASE
ARG PACKAGES="libaio numactl-libs readline"
RUN if command -v apt-get; then apt-get update && apt-get install -y --no-install-recommends $PACKAGES && rm -rf /var/lib/apt/lists/*; \
    else dnf install -y diffutils findutils gzip tar $PACKAGES && dnf clean all; fi
COPY --chmod=755 opengauss /opt/opengauss
ENV GAUSSHOME=/opt/opengauss
USER 999:999
