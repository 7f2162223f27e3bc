// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package slogcore_test

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"github.com/gausskit/gausskit/ha/internal/slogcore"
)

func TestLevelsAndFieldsReachTheHandler(t *testing.T) {
	var out strings.Builder
	withoutTime := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}
	log := zap.New(slogcore.New(slog.NewTextHandler(&out, &slog.HandlerOptions{ReplaceAttr: withoutTime}))).With(zap.String("member", "m1"))
	log.Debug("hidden")
	log.Info("a", zap.Int("term", 2), zap.Duration("after", time.Second), zap.Stringer("month", time.May), zap.Error(nil))
	log.Named("etcd").Warn("b", zap.Strings("parts", []string{"x", "y"}), zap.Namespace("group"), zap.Bool("inside", true))
	log.Error("failed", zap.Error(errors.New("refused")))
	want := `level=INFO msg=a member=m1 term=2 after=1s month=May
level=WARN msg=b logger=etcd member=m1 parts="[x y]" group.inside=true
level=ERROR msg=failed member=m1 error=refused
`
	if out.String() != want {
		t.Errorf("the log is\n%swant\n%s", &out, want)
	}
}

func TestPanicOfTheHandlerIsAWriteError(t *testing.T) {
	var stderr strings.Builder
	zap.New(slogcore.New(struct{ slog.Handler }{}), zap.ErrorOutput(zapcore.AddSync(&stderr))).Info("a")
	if !strings.Contains(stderr.String(), "the log handler panicked") {
		t.Errorf("zap's error output = %q, want the panic", &stderr)
	}
}
