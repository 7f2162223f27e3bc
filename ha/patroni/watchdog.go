// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package patroni

import (
	"cmp"
	"os"
	"strings"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/ha/watchdog"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// watchdog converts the watchdog section. In automatic mode, Patroni uses the device only if it can
// open it. The function usable reports that, and is nil if the host was not examined. Without a
// device, gausskit uses only its guard process, so the mode "off" needs no setting.
func (c *converter) watchdog(usable func(device string) bool) {
	w, given := &c.Config.Watchdog, c.text("watchdog.device")
	device := cmp.Or(given, watchdog.DefaultPath)
	switch strings.ToLower(c.text("watchdog.mode")) {
	case "required", "require":
		w.Mode, w.Device = ha.WatchdogRequired, device
	case "", "automatic", "auto":
		if (usable != nil && usable(device)) || (usable == nil && given != "") {
			w.Device = device
			return
		}
		c.note("watchdog.device", "only the guard process is used; set watchdog.device if the database's user can open %s", device)
	}
}

// writableBy reports whether the owner of a directory may write to a file.
func writableBy(file, dir string) bool {
	f, err := os.Stat(file)
	if err != nil {
		return false
	}
	d, err := os.Stat(dir)
	if err != nil {
		return false
	}
	owner := atomicfile.OwnerOf(f)
	user := atomicfile.OwnerOf(d)
	permission := os.FileMode(0o002)
	switch {
	case owner.UID == user.UID:
		permission = 0o200
	case owner.GID == user.GID:
		permission = 0o020
	}
	return f.Mode()&permission != 0
}
