// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha/dcs/embedded/control"
	"github.com/gausskit/gausskit/ha/member"
	"github.com/gausskit/gausskit/internal/testinfra/longtest"
)

const withoutStore = "cluster: orders\nname: m1\naddress: 10.0.0.11:5432\ndataDir: /data\nreplication: {password: short}\n"

func TestEmbeddedStoreInTheFile(t *testing.T) {
	for store, want := range map[string]string{
		"":                      "[m1=127.0.0.1:7379] /data.store",
		"store: {embedded: {}}": "[m1=127.0.0.1:7379] /data.store",
		"store: {embedded: {dir: /s/, secret: 0123456789abcdef, peers: [M1=a, m2=b:9000, m3 = c]}}": "[m1=a:7379 m2=b:9000 m3=c:7379] /s",
		"store: {embedded: {peers: [m1=a, m2=b, m3=c]}}":                                            "store.embedded.secret: not set, and replication.password cannot be used instead",
		"store: {embedded: {peers: [m1=a, m2=b, m3=c], secret: short}}":                             "store.embedded.secret: the store's secret must have at least 16",
		"store:":                                              "store.endpoints: missing",
		"store: {endpoints: []}":                              "store.endpoints: missing",
		"store: {endpoints: a:1, embedded: {}}":               "cannot be combined",
		"store: {embedded: {peers: [m2=a, m3=b]}}":            "must include this member, m1",
		"store: {embedded: {peers: [m1=a, m1=b]}}":            "m1 is listed twice",
		"store: {embedded: {peers: [m1=a, m2=a:7381]}}":       "three consecutive ports",
		"store: {embedded: {peers: [m1=127.0.0.1, m2=b]}}":    "loopback",
		"store: {embedded: {peers: [m1=a, 10.0.0.2]}}":        "6:34: store.embedded.peers[1]",
		"store: {embedded: {dir: /data/store}}":               "outside dataDir",
		"store: {embedded: {electionTimeout: 1ms}}":           "want 100ms to 10s",
		"store: {embedded: {listen: '0.0.0.0:7379'}}":         "without a port",
		"store: {embedded: {}, tls: {ca: /ca.pem}}":           "all of ca, cert and key",
		"store: {embedded: {}, user: u, password: p}":         "has no users",
		"witness: true":                                       "a witness needs the peers",
		"partner: {cluster: b, store: {embedded: {dir: /s}}}": "only peers and secret",
	} {
		cfg, err := member.Parse("m", []byte(withoutStore+store))
		if err == nil {
			_, err = cfg.StoreConfig()
		}
		got := fmt.Sprint(err)
		if err == nil {
			node, err := cfg.EmbeddedConfig()
			got = fmt.Sprint(node.Peers, " ", node.Dir, " ", err)
		} else if !errors.Is(err, member.ErrConfig) {
			t.Errorf("%s: %v is no ErrConfig; want ErrConfig", store, err)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: want %q:\n%s", store, want, got)
		}
	}
}

// launcher fails with a recognizable error.
type launcher struct{}

func (launcher) Launch(context.Context, control.Config, *zap.Logger) (control.Process, error) {
	return nil, errors.New("launched")
}

// TestMissingStoreSectionCreatesNoCluster verifies that a member of an existing cluster does not
// start its own store if the store section is missing from its file.
func TestMissingStoreSectionCreatesNoCluster(t *testing.T) {
	dir := t.TempDir()
	if err := os.Chmod(filepath.Dir(dir), 0o755); err != nil { // the server's OS user needs access
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "PG_VERSION"), []byte("15\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		store    string
		launcher control.Launcher
		want     string
	}{
		{"", launcher{}, "already holds a database"},
		{"store: {embedded: {}}", launcher{}, "launched"},
		{"store: {embedded: {}}", nil, "built without the embedded store"},
	} {
		text := strings.NewReplacer("/data", dir, "10.0.0.11", "127.0.0.1").Replace(withoutStore) + "log: {level: error}\n" + c.store
		cfg, err := member.Parse("m", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if engine, err := member.NewEngine(&cfg, nil); err != nil || engine.Close() != nil {
			longtest.Missing(t, "PostgreSQL: %v", err)
		}
		cfg.StoreLauncher = c.launcher
		if _, err := member.Start(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: want %q: %v", c.store, c.want, err)
		}
	}
}
