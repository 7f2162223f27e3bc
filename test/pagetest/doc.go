// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package pagetest tests the operator's web page in a real browser, on clusters with a real store
// and, if they are installed, real servers. The tests are skipped without Chromium. This command keeps
// the screenshots:
//
//	go test -C test -tags long ./pagetest -artifacts -outputdir DIR
package pagetest
