// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dsscall

import (
	"context"
	"errors"
)

// Loading is a request to load the library into this process. Package dss fills in the settings,
// and a separate package that uses cgo loads the library. Applications see Loading only as an
// opaque type in package dss.
type Loading struct {
	Settings Settings
	Library  Library
	Version  string
	// Connect is set instead of Library by a server in memory. It starts each connection, and describes its version.
	Connect func(context.Context) (Caller, string, error)
}

// By loads the library through the given function, which is implemented with cgo.
func (l *Loading) By(load func(Settings) (Library, string, error)) (err error) {
	if l == nil {
		return errors.New("dsscall: only dss.OpenInProcess may load the library")
	}
	l.Library, l.Version, err = load(l.Settings)
	return err
}
