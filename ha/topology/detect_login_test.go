// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"context"
	"errors"
	"strings"
	"testing"
)

// login is a driver whose credentials a PostgreSQL server accepts or rejects.
type login struct {
	Driver
	kind     Kind
	rejected bool
}

func (d login) Kinds() []Kind { return []Kind{d.kind} }

func (d login) Probe(context.Context, string) (Member, error) {
	if d.rejected {
		return Member{}, &ProbeError{Denied, errors.New("wrong password of the " + string(d.kind) + " user")}
	}
	return Member{Kind: PostgreSQL, Role: Primary}, nil
}

func TestDetectionTriesTheLoginOfEachDriver(t *testing.T) {
	gauss := login{kind: OpenGauss, rejected: true}
	c := &Collector{Drivers: []Driver{login{kind: PostgreSQL}, gauss}}
	if s, err := c.Discover(t.Context(), "db:1"); err != nil || s.Kind != PostgreSQL {
		t.Errorf("kind %q: %v; want PostgreSQL", s.Kind, err)
	}
	c = &Collector{Drivers: []Driver{login{kind: PostgreSQL, rejected: true}, gauss}}
	if _, err := c.Discover(t.Context(), "db:1"); FailureOf(err) != Denied || !strings.Contains(err.Error(), "the postgresql user") {
		t.Errorf("with two wrong passwords: %v", err)
	}
}
