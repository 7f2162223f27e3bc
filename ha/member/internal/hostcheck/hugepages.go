// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package hostcheck

import (
	"cmp"
	"fmt"
	"io/fs"
	"regexp"
	"strings"

	"github.com/gausskit/gausskit/internal/format/guc"
)

var defaultHugePage = regexp.MustCompile(`(?m)^Hugepagesize: *(\d+) kB`) // read-only

// hugePagesOf reports whether a server refuses to start without huge pages, and their size in bytes; 0 selects the kernel's default.
func hugePagesOf(gauss bool, parameters map[string]string) (required bool, size uint64) {
	name, text := "enable_huge_pages", parameters["huge_page_size"]
	if !gauss {
		name = "huge_pages"
		if number(text) > 0 {
			text += "kB" // openGauss counts blocks instead
		}
	}
	required, _ = guc.Bool(parameters[name]) // "try" requires nothing
	return required, bufferSize(text)
}

// HugePages reports that the kernel certainly has too few huge pages for a server that requires them.
func HugePages(root fs.FS, s Server) []string {
	meminfo, err := fs.ReadFile(root, "proc/meminfo")
	found := defaultHugePage.FindSubmatch(meminfo)
	switch {
	case !s.HugePages || err != nil:
		return nil
	case found == nil:
		return []string{"the server requires huge pages, which this kernel does not support; turn " + s.hugePagesParameter() + " off"}
	}
	defaultSize := number(string(found[1])) << 10
	size := cmp.Or(s.HugePageSize, defaultSize)
	dir := fmt.Sprintf("sys/kernel/mm/hugepages/hugepages-%dkB/", size>>10)
	if _, err := fs.Stat(root, dir+"nr_hugepages"); err != nil || size == 0 { // a container may hide the directory
		return nil
	}
	read := func(name string) uint64 {
		text, _ := fs.ReadFile(root, dir+name) // a missing file counts as no pages
		return number(string(text))
	}
	available := read("nr_hugepages")
	if !s.Started {
		free := read("free_hugepages")
		available = free - min(free, read("resv_hugepages"))
	}
	available += read("nr_overcommit_hugepages")
	if available*size > s.Buffers {
		return nil
	}
	remedy := []string{"raise vm.nr_hugepages"}
	if size != defaultSize {
		remedy = []string{"raise /" + dir + "nr_hugepages"}
	}
	if s.Gauss { // shmget requires it
		remedy = append(remedy, "set vm.hugetlb_shm_group to the group of the server's user")
	}
	return []string{fmt.Sprintf("%s is on, but only %d MiB of huge pages are available, which cannot hold shared_buffers and the other shared memory; "+
		"%s, or turn the parameter off", s.hugePagesParameter(), available*size>>20, strings.Join(remedy, " and "))}
}

func (s Server) hugePagesParameter() string {
	if s.Gauss {
		return "enable_huge_pages"
	}
	return "huge_pages"
}
