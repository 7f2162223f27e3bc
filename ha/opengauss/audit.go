// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/opengauss/conf"
	"github.com/gausskit/gausskit/ha/opengauss/internal/gsdata"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// The audit trail is by default in the data directory, where a build replaces it with the upstream's (basebackup.cpp:
// sendDir; pg_rewind's filemap.cpp). The engine therefore moves it out while the server is stopped.

const auditParameter = "audit_directory"

// auditMove says why the trail is moved, and thereby how much effort is due.
type auditMove int

const (
	auditAtStop      auditMove = iota // a restore may follow, but a switchover must not wait for a copy between volumes
	auditAtStart                      // the server may write to the trail
	auditBeforeBuild                  // a pg_audit that is no longer in use would be overwritten too
)

// secureAudit is like moveAudit, but only logs a failure, which must not keep the server from starting or stopping.
func (mc *managedConfig) secureAudit(ctx context.Context, when auditMove) {
	if err := mc.moveAudit(ctx, when); err != nil && when != auditAtStop { // the next start tries again
		mc.log.Warn("the member cannot be rewound or copied", zap.Error(err))
	}
}

// moveAudit moves the audit trail of a stopped server out of the data directory, and sets audit_directory. It leaves
// a trail that the user has placed elsewhere.
func (mc *managedConfig) moveAudit(ctx context.Context, when auditMove) error {
	c, _ := mc.conf.Load() // the server reports an invalid file
	if c == nil {
		return nil
	}
	s, set := c.Get(auditParameter)
	if set && s.File != mc.conf.Path() {
		return nil // gs_ctl builds no server that has an included file
	}
	place, err := mc.placeAudit(cmp.Or(s.Value, gsdata.DefaultAuditDir), when)
	if err == nil && place != s.Value {
		err = mc.conf.Edit(ctx, func(f *conf.File) error { return f.Set(auditParameter, place) })
	}
	if when == auditBeforeBuild && errors.Is(err, conf.ErrBuilding) {
		return nil // the file is that of an interrupted build, and the start after the next one sets the parameter
	}
	if link := mc.dir.Path(gsdata.DefaultAuditDir); err == nil && isLink(link) { // a rewind would write through it
		err = atomicfile.Remove(link)
	}
	if err != nil {
		return fmt.Errorf("cannot move the audit trail out of the data directory: %w", err)
	}
	return nil
}

func isLink(path string) bool {
	_, err := os.Readlink(path)
	return err == nil
}

// placeAudit moves the files, given the current value of audit_directory, and returns its new value.
func (mc *managedConfig) placeAudit(value string, when auditMove) (string, error) {
	state, err := mc.dataState()
	if err != nil {
		return "", err
	}
	own := mc.dir.AuditDir()
	begun, err := engine.Exists(own)
	if err != nil {
		return "", err
	}
	from, inside := mc.dir.Locate(value)
	if !inside {
		from = mc.formerAuditDir(begun)
	}
	managed := inside || gsdata.IsAuditDir(value)
	inUse := inside || (managed && !begun) // DCF can copy the leader's value to a follower
	if target := mc.dir.LinkedElsewhere(from); target != "" && inUse {
		return target, nil
	}
	switch complete := state == ha.DataPresent; {
	case inUse && complete && !begun:
		err = mc.moveRecords(from, own, when != auditAtStop, "moved the audit trail out of the data directory")
	case inUse, complete && when == auditBeforeBuild: // incomplete data comes from a backup or from an interrupted build
		err = mc.moveRecords(from, own+"-"+timeSuffix(), when != auditAtStop, "set aside audit records that may be another member's")
	}
	if err != nil || !managed {
		return value, err
	}
	return own, mc.dir.MakeDir(own)
}

// formerAuditDir returns where the data directory may have audit records although the file names another place.
func (mc *managedConfig) formerAuditDir(begun bool) string {
	if given := mc.parameters()[auditParameter]; given != "" && !begun {
		if path, inside := mc.dir.Locate(given); inside { // see ownAuditValue
			return path
		}
	}
	return mc.dir.Path(gsdata.DefaultAuditDir)
}

// ownAuditValue replaces a configured audit_directory that is inside the data directory.
func (mc *managedConfig) ownAuditValue(values map[string]string) {
	if given, set := values[auditParameter]; set {
		if path, inside := mc.dir.Locate(given); inside {
			values[auditParameter] = cmp.Or(mc.dir.LinkedElsewhere(path), mc.dir.AuditDir())
		}
	}
}

func timeSuffix() string { return time.Now().UTC().Format("20060102T150405.000Z") }

// moveRecords moves a directory if it has any records, and logs that.
func (in *instance) moveRecords(from, to string, mayCopy bool, message string) error {
	if found, err := gsdata.HasRecords(from); !found || err != nil {
		return err
	}
	if err := in.dir.MoveRecords(from, to, mayCopy); err != nil {
		return err
	}
	in.log.Info(message, zap.String("from", from), zap.String("to", to))
	return nil
}
