// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package pagetest has the tests of the operators' page in a real browser, on clusters
// with a real store and, where they are installed, real servers. Without Chromium they are
// skipped. "go test -artifacts -outputdir DIR ./pagetest" keeps the pictures.
package pagetest
