# Copyright 2026 The gausskit Authors
# SPDX-License-Identifier: Apache-2.0

# The image built from operator/Containerfile. Changing it replaces every member's Pod, one at a time.
image: gausskit-operator:0.7.0
# As [{name: NAME}]. The members' Pods use these names too, so each cluster's namespace needs the Secrets.
imagePullSecrets: []

# The only namespace to manage. The operator then has no rights outside it. Empty means all.
watchNamespace: ""

logLevel: info
resources:
  requests: {cpu: 50m, memory: 64Mi}
  limits: {memory: 256Mi}
nodeSelector: {}
tolerations: []
