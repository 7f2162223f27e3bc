// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package clib opens C libraries at run time, and is the only part of the SDK that calls C. This
// package has the generic code. The bindings for each library, with their C shim, are in a
// subdirectory named after it.
//
//	lib, err := clib.Open("libdssapi.so")
//	err = lib.Resolve([]clib.Symbol{
//		{Name: "dss_fopen", Func: &fopen},
//		{Name: "dss_fallocate", Func: &fallocate, Optional: true},
//	})
//
// A path with a slash is opened as it is. A bare file name is searched in GAUSSHOME/lib and then in
// the dynamic linker's path. Libraries are opened with RTLD_NOW|RTLD_LOCAL, because openGauss's
// libraries export their own copies of OpenSSL and zlib, which must not shadow the program's.
//
// # Promised
//
// A missing function fails only the call that needs it, with a [*SymbolError] that matches
// [errors.ErrUnsupported]. [Library.Resolve] fails only if an essential function is missing.
// Without cgo everything compiles, and [Open] returns [ErrNoCgo].
//
// # Not promised
//
// A function is only an address, so the caller must know its signature. This package checks neither
// versions nor struct layouts. A library that has started threads or keeps thread-local data must
// not be closed.
package clib
