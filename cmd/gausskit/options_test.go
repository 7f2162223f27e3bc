// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// TestFlagsOverrideEnvironmentAndMemberFile verifies that flags override environment variables, which override the
// member file.
func TestFlagsOverrideEnvironmentAndMemberFile(t *testing.T) {
	dir := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	small := file("small.yaml", "cluster: orders\nstore:\n  endpoints: [10.0.0.1:2379, 10.0.0.2:2379]\n  prefix: /mine\n")
	// An unrelated mistake in the file does not prevent read-only commands.
	broken := file("broken.yaml", "cluster: orders\nstore: {endpoints: [10.0.0.1:2379]}\nlog: {level: loud}\nnonsense: 1\n")
	for _, test := range []struct {
		name, args string
		env        map[string]string
		want       string // endpoints, prefix and cluster, or the error
	}{
		{"file", "-c " + small, nil, "10.0.0.1:2379,10.0.0.2:2379 /mine orders"},
		{"file by variable", "", map[string]string{"GAUSSKIT_CONFIG": small}, "10.0.0.1:2379,10.0.0.2:2379 /mine orders"},
		{"flags over file", "--cluster shop --prefix /theirs -c " + small, nil, "10.0.0.1:2379,10.0.0.2:2379 /theirs shop"},
		{"flag over variable", "--cluster shop", map[string]string{"GAUSSKIT_CLUSTER": "orders", "GAUSSKIT_ETCD": "h:1"}, "h:1 /gausskit shop"},
		{"mistakes elsewhere", "-c " + broken, nil, "10.0.0.1:2379 /gausskit orders"},
		{"no store in it", "-c " + file("empty.yaml", "cluster: orders\n"), nil, "store.endpoints"},
		{"no YAML", "-c " + file("bad.yaml", "cluster: [orders\n"), nil, "bad.yaml:"},
		{"not there", "-c " + filepath.Join(dir, "gone.yaml"), nil, "no such file"},
	} {
		t.Run(test.name, func(t *testing.T) {
			p := program{env: func(name string) string { return test.env[name] }}
			cmd := &cobra.Command{RunE: func(cmd *cobra.Command, _ []string) error { return p.find(cmd) }, SilenceErrors: true, SilenceUsage: true}
			p.options.add(cmd.Flags())
			cmd.SetArgs(strings.Fields(test.args))
			got := ""
			if err := cmd.Execute(); err != nil {
				if got = err.Error(); codeOf(err) != exitUsage {
					t.Errorf("code %d; want the exit code for wrong usage", codeOf(err))
				}
			} else {
				got = strings.Join(p.etcd.Endpoints, ",") + " " + p.etcd.Prefix + " " + p.options.cluster
			}
			if !strings.Contains(got, test.want) {
				t.Errorf("got %s\nwant %s", got, test.want)
			}
		})
	}
}
