# Copyright 2026 The gausskit Authors
# SPDX-License-Identifier: Apache-2.0

# A database image for backupRepository and pooler. BASE is any Debian image with PostgreSQL's programs in PATH:
#
#   podman build -f operator/postgres.Containerfile -t postgres-pgbackrest:18.1 operator
ARG BASE=docker.io/library/postgres:18.1-bookworm
FROM $BASE
USER root
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends pgbackrest pgbouncer ca-certificates libldap-common \
 && rm -rf /var/lib/apt/lists/* /etc/pgbackrest.conf
USER 999:999
