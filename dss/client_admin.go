// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gausskit/gausskit/internal/clib/dsscall"
)

// Sizes of the structures in dss_api.h, in bytes.
const (
	statusSize = 52
	statSize   = 104
	timeSize   = 24
)

// Status returns the instance's state and the current master. The library in openGauss 5.0.0
// reports only a single number, so with that version Status returns an error that matches
// [errors.ErrUnsupported].
func (c *Client) Status(ctx context.Context) (Status, error) {
	const op = "status"
	r, err := c.do(ctx, op, "", dsscall.Call{Op: dsscall.OpStatus})
	if err != nil {
		return Status{}, err
	}
	s, err := parseStatus(r.Data)
	if err != nil {
		return Status{}, wrap(op, "", err)
	}
	return s, nil
}

// parseStatus reads the structure that the library fills.
func parseStatus(b []byte) (Status, error) {
	if len(b) < statusSize {
		return Status{}, ErrOutput
	}
	if b[4] == 0 { // no state name; only later library versions fill it in
		return Status{}, fmt.Errorf("the library of openGauss 5.0.0 does not report the status: %w", errors.ErrUnsupported)
	}
	number := func(at int) uint32 { return binary.NativeEndian.Uint32(b[at:]) }
	return Status{
		State:       InstanceState(min(number(0), 255)),
		Mode:        ServerMode(min(number(20), 255)),
		Instance:    int(int32(number(40))),
		Master:      int(int32(number(44))),
		Maintenance: number(48) != 0,
	}, nil
}

// Maintenance reports whether the server ignores the cluster manager
// (DSS_MAINTAIN).
func (c *Client) Maintenance(ctx context.Context) (bool, error) {
	r, err := c.do(ctx, "maintenance", "", dsscall.Call{Op: dsscall.OpMaintenance})
	return r.N != 0, err
}

// SetMaster makes the instance the master. It does nothing if the instance is already the master.
// The current master takes part in the switch, so it must be running.
func (c *Client) SetMaster(ctx context.Context) error {
	_, err := c.do(ctx, "set master", "", dsscall.Call{Op: dsscall.OpSetMain})
	return err
}

// DisableGrab makes the master give up its role and prevents it from taking the role again. Without
// a cluster manager it fails and gives no reason.
func (c *Client) DisableGrab(ctx context.Context) error {
	_, err := c.do(ctx, "disable grab", "", dsscall.Call{Op: dsscall.OpGrabOff})
	return err
}

// EnableGrab lets the instance become master again.
func (c *Client) EnableGrab(ctx context.Context) error {
	_, err := c.do(ctx, "enable grab", "", dsscall.Call{Op: dsscall.OpGrabOn})
	return err
}

// ReopenVolumeGroup reopens the volumes of a group, such as "+data", for this client.
func (c *Client) ReopenVolumeGroup(ctx context.Context, group string) error {
	return c.byPath(ctx, "reopen", dsscall.Call{Op: dsscall.OpReopen, A: group})
}

// Config returns the current value of a parameter. It supports the parameters that [Params] lists.
// An unknown name results in CodeUnknownName.
func (c *Client) Config(ctx context.Context, name string) (string, error) {
	const op = "getcfg"
	if !isParamName(upper(name)) {
		return "", NewError(op, name, CodeUnknownName, "")
	}
	r, err := c.do(ctx, op, upper(name), dsscall.Call{Op: dsscall.OpGetConfig, A: upper(name)})
	return strings.TrimSpace(string(r.Data)), err
}

// SetConfig changes a parameter while the server is running. The library accepts only the log and
// audit parameters.
func (c *Client) SetConfig(ctx context.Context, name, value string, scope Scope) error {
	const op = "setcfg"
	at := slices.Index([]Scope{"", ScopeMemory, ScopeFile, ScopeBoth}, scope)
	switch {
	case !isParamName(upper(name)):
		return NewError(op, name, CodeUnknownName, "")
	case at < 1:
		// The library would treat any unknown scope as "both".
		return reject(op, name, CodeInvalid, "want scope memory, pfile or both")
	case value == "" || len(value) > dsscall.MaxText || strings.ContainsAny(value, "\x00\n"):
		return reject(op, name, CodeBadParameter, "want a value of at most 1024 bytes in one line")
	}
	_, err := c.do(ctx, op, upper(name), dsscall.Call{Op: dsscall.OpSetConfig, A: upper(name), B: value, X: int64(at)})
	return err
}

// SetLogLevel sets the log level in the process that currently runs the library, using the same bit
// mask as _LOG_LEVEL. A mask of 0 disables logging. A helper that starts later uses the configured
// level again.
func (c *Client) SetLogLevel(ctx context.Context, bits uint32) error {
	_, err := c.do(ctx, "set log level", "", dsscall.Call{Op: dsscall.OpLogLevel, X: int64(bits)})
	return err
}

// callEvents lists the events that dss_get_time_stat counts, in the order that the function reports
// them (g_dss_stat_events in dss_stats.c).
var callEvents = [...]string{
	"DSS Pread", "DSS Pwrite", "DSS Fread", "DSS Fwrite", "DSS Pread Sync Metadata", "DSS Pwrite Sync Metadata",
	"DSS Pread Disk", "DSS Pwrite Disk", "DSS File Open", "DSS Stat", "Find File Node On Server",
}

// CallStats returns timing statistics for each kind of call, as "dsscmd ts" does.
func (c *Client) CallStats(ctx context.Context) ([]CallStat, error) {
	const op = "time stat"
	r, err := c.do(ctx, op, "", dsscall.Call{Op: dsscall.OpTimes})
	if err != nil {
		return nil, err
	}
	if len(r.Data) < len(callEvents)*timeSize {
		return nil, wrap(op, "", ErrOutput)
	}
	stats := make([]CallStat, len(callEvents))
	for i := range stats {
		b := r.Data[i*timeSize:]
		micros := func(at int) time.Duration {
			n := min(binary.NativeEndian.Uint64(b[at:]), uint64(1<<63-1)/uint64(time.Microsecond))
			return time.Duration(n) * time.Microsecond
		}
		s := CallStat{Event: callEvents[i], Total: micros(0), Max: micros(8), Count: binary.NativeEndian.Uint64(b[16:])}
		if s.Count > 0 {
			s.Average = time.Duration(uint64(s.Total) / s.Count)
		}
		stats[i] = s
	}
	return stats, nil
}
