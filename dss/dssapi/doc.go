// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package dssapi is the part of a [dss.Client] that calls C. It loads libdssapi, the DSS client
// library. It is separate from package dss so that editing configuration files and running dsscmd
// do not require cgo.
//
// [Helper] is used with [dss.Open], which runs the library in a helper process. Call it first in
// main:
//
//	func main() {
//		helper := dssapi.Helper()
//		...
//		client, err := dss.Open(ctx, dss.ClientConfig{Server: "UDS:/opt/omm/dss/.dss_unix_d_socket", Helper: helper})
//
// The helper is a second process of the same program, in which Helper does not return. Everything
// that runs before main, such as the init functions of all packages, also runs in the helper.
//
// [Load] is used with [dss.OpenInProcess], which runs the library in this process.
//
// # Not promised
//
// Without cgo, the package compiles but reports that the library is unavailable. A program built
// without cgo can use another program as its helper; see [dss.HelperCommand].
package dssapi
