// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package member

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gausskit/gausskit/internal/host/diskspace"
)

func TestManualListsTheDiskMetrics(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/http.md")
	if err != nil {
		t.Fatal(err)
	}
	monitor := newDiskMonitor("orders", "m1", diskspace.Directories{})
	for _, desc := range []*prometheus.Desc{monitor.free, monitor.size} {
		m := regexp.MustCompile(`fqName: "(\w+)", help: "([^"]*)\."`).FindStringSubmatch(desc.String())
		if m == nil {
			t.Fatalf("cannot find the name and help in the description %v", desc)
		}
		if row := "| `" + m[1] + "` | " + m[2] + " |\n"; !strings.Contains(string(page), row) {
			t.Errorf("docs/reference/http.md does not have the row\n%s", row)
		}
	}
}
