// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package lint finds mistakes in the configuration files of an openGauss cluster, without a server.
// The command "gausskit lint" prints its findings.
//
//	report, err := lint.Files([]string{"m1", "m2", "m3"}, lint.Options{Release: release.V602})
//	for _, f := range report.Findings {
//		fmt.Println(f)
//	}
//
// [Files] checks each value, the combinations with which a server does not start, and whether the members
// agree about replconninfo, dcf_config, shared storage and other parameters. One mistake is one
// [Finding], with its line, its effect and the likely fix.
//
// To change a file, use [github.com/gausskit/gausskit/ha/opengauss/conf] with the values of
// [github.com/gausskit/gausskit/replconn] and [github.com/gausskit/gausskit/dcf].
//
// The package uses only the standard library. It therefore leaves gausskit's own YAML files to their loaders,
// [github.com/gausskit/gausskit/ha/member.Load] and [github.com/gausskit/gausskit/ha/topology/service.Load].
package lint
