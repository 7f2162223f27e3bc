// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package controlplane is a small control plane, as a vendor would write it, with the scenarios that
// test it. It is a module with a path outside gausskit, so it can import only the public packages. It
// builds without cgo and for Windows.
//
// Each scenario is written once. The tests of this package run it on the test doubles, inside
// testing/synctest. Long tests in the packages members, sites and dssfiles run it on the real programs.
package controlplane
