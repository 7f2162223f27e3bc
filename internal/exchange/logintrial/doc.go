// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package logintrial lets a disaster recovery task find out whether one site's managers can log in to the other
// site's servers. Only a manager can try that, because the result depends on its address, certificates and password.
//
// [Ask] writes a request to a cluster's store, and the [Responder] of the member that it names writes the answer.
package logintrial
