// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package opengauss_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/ha/opengauss"
)

func TestValidateReportsAnUnusableDCFNode(t *testing.T) {
	const node = `{"stream_id":1,"node_id":%d,"ip":"10.0.0.%[1]d","port":16683,"role":"FOLLOWER"}`
	first := fmt.Sprintf(node, 1)
	list := "[" + first + "," + fmt.Sprintf(node, 2) + "," + fmt.Sprintf(node, 3) + "]"
	valid := map[string]string{"enable_dcf": "on", "dcf_node_id": "1", "dcf_config": list, "dcf_data_path": "/data/dcf"}
	for _, c := range []struct{ name, value, want string }{
		{"dcf_ssl", "off", ""},
		{"dcf_data_path", "", "dcf_data_path is required"},
		{"dcf_config", "", "dcf_config is required"},
		{"dcf_config", "[{", "dcf_config"},
		{"dcf_node_id", "4", "self-not-listed"},
		{"dcf_config", "[" + first + "]", "node"},
		{"dcf_config", strings.ReplaceAll(list, "FOLLOWER", "LOGGER"), "electable"},
		{"dcf_config", strings.ReplaceAll(list, "10.0.0.3", "10.0.0.2"), "address-clash"},
		{"dcf_config", strings.ReplaceAll(list, "16683", "5433"), "the server itself listens"},
	} {
		cfg := opengauss.Config{Member: "m1", DataDir: "/data/m1", Host: "10.0.0.1", Port: 5432, DCF: true, Parameters: maps.Clone(valid)}
		cfg.Parameters[c.name] = c.value
		if err := cfg.Validate(); (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("Validate with %s = %q returned %v, want an error with %q, or nil for none", c.name, c.value, err, c.want)
		}
	}
}

func TestNewRefusesAnIncompleteNewDCFNode(t *testing.T) {
	_, err := opengauss.New(opengauss.Config{Member: "m1", DataDir: t.TempDir(), Port: 5432, DCF: true})
	if want := "dcf_data_path is required"; !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("New without DCF parameters = %v, want an error with %q", err, want)
	}
}
