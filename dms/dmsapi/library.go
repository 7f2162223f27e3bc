// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dmsapi

import (
	"errors"
	"fmt"
	"math"

	"github.com/gausskit/gausskit/dms"
	"github.com/gausskit/gausskit/internal/clib/libdms"
)

// Library is libdms, loaded into this process. It is safe for concurrent use. Several libraries may
// be open at once, for example to compare them.
type Library struct{ lib *libdms.Library }

// Open loads the library. A name that contains a slash is a path. Any other name is searched for in
// GAUSSHOME/lib, if GAUSSHOME is set, and then in the dynamic linker's search path. An empty name
// means libdms.so. Open starts no threads and opens no connections. The error matches
// errors.ErrUnsupported if the program was built without cgo, or the file is missing or is not libdms.
func Open(name string) (*Library, error) {
	if name == "" {
		name = "libdms.so"
	}
	lib, err := libdms.Open(name)
	if err != nil {
		return nil, fmt.Errorf("dmsapi: %w", err)
	}
	return &Library{lib}, nil
}

// Path returns the path or name with which the library was opened.
func (l *Library) Path() string { return l.lib.Name() }

// Version returns the library's version number, major * 1,000,000 + minor * 1,000 + n
// (dms_get_version), for example 179. A server accepts only the version that it was built with.
func (l *Library) Version() int { return l.lib.Version() }

// Build returns the source revision and build time of the library and of its base library, one line
// each, or "" if the library does not report them.
func (l *Library) Build() string { return l.lib.Build() }

// Memory returns an upper limit of the bytes that the library can allocate for an instance of this size
// (dms_calc_mem_usage). It counts each pool at its maximum of 64 extensions, although a server starts with one. With
// 6.0.2, the limit was 20 GiB for an instance that used less than 1 GiB, so do not size a machine by it.
//
// The error lists all problems with the sizing. It matches
// errors.ErrUnsupported if the library lacks the function (before 6.0) or its structure layout is
// unknown, and is a [*dms.Error] if the library rejects the call.
func (l *Library) Memory(s Sizing) (int64, error) {
	s = s.withDefaults()
	if err := s.check(); err != nil {
		return 0, err
	}
	a, err := l.lib.Memory(libdms.Sizes{
		Buffers: uint64(s.Buffers), Pool: uint64(s.MessagePool), Page: uint32(s.PageSize),
		Channels: uint32(s.Channels), Workers: uint32(s.Workers), Sessions: uint32(s.Sessions),
	})
	switch {
	case err != nil:
		return 0, fmt.Errorf("dmsapi: memory: %w", err)
	case a.Unknown:
		return 0, fmt.Errorf("dmsapi: cannot compute the memory size: the struct layouts of %s, version %d, are unknown: %w",
			l.Path(), l.Version(), errors.ErrUnsupported)
	case a.Failed:
		return 0, fmt.Errorf("dmsapi: memory: %w", dms.ParseError(dms.Code(a.Code), a.Text))
	case a.Total > math.MaxInt64:
		return 0, fmt.Errorf("dmsapi: the library reports an implausible memory size of %d bytes", a.Total)
	}
	return int64(a.Total), nil
}
