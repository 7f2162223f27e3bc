// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package gaussdbsim installs the simulated openGauss, a set of programs that gausskit can use like
// those of release 7.0. They are based on the output of real servers and contain none of their
// code. README.md describes what they model and what they omit.
//
// Install builds one executable and links it under the program names of an installation, such as
// bin/gaussdb and bin/gs_ctl. The directory can then be used as $GAUSSHOME.
package gaussdbsim
