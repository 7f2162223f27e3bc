// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hostcheck

import (
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"
)

// x86Flags matches the features of an x86 processor. Other architectures use another name.
var x86Flags = regexp.MustCompile(`(?m)^flags\s*:(.*)`) // read-only

// GaussProcessor reports the instructions that openGauss's installer requires, and that an x86 processor lacks. A server
// can start without them, and crash when it first uses one. See check_cpu_instructions in openGauss-OM.
func GaussProcessor(root fs.FS) []string {
	text, _ := fs.ReadFile(root, "proc/cpuinfo")
	found := x86Flags.FindSubmatch(text)
	if found == nil {
		return nil
	}
	flags := strings.Fields(string(found[1]))
	lacking := slices.DeleteFunc([]string{"rdtscp", "avx"}, func(name string) bool { return slices.Contains(flags, name) })
	if len(lacking) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("this processor lacks %s, which openGauss's installer requires; give a virtual machine the processor model of its host",
		strings.Join(lacking, " and "))}
}
