# Copyright 2026 The gausskit Authors
# SPDX-License-Identifier: Apache-2.0

apiVersion: v2
name: gausskit
description: Highly available PostgreSQL and openGauss clusters
type: application
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.30.0-0"
home: https://github.com/gausskit/gausskit
