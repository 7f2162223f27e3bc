// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package watchdog provides the Linux watchdog (/dev/watchdog) for ha.Config. The watchdog is a
// device, or the kernel module softdog, that resets the machine unless it is fed in time.
//
//	dog, err := watchdog.New(watchdog.Config{}) // /dev/watchdog
//	...
//	ha.Start(ctx, ha.Config{..., Watchdog: dog, WatchdogMode: ha.WatchdogRequired})
//
// The program needs exclusive use of the device and write permission on its file. The kernel allows
// only one process to open it, so a system manager that feeds a watchdog itself (systemd's
// RuntimeWatchdogSec) must use another device.
//
// # Timeout
//
// Devices count in whole seconds, most with a minimum of 1. A node sets the timeout to about half
// of the time that a lease renewal grants. With the default TTL of 5 s, the timeout is 2 s. A TTL
// below about 2 s leaves no time for a watchdog, and arming fails.
//
// # A device that cannot be stopped
//
// With the kernel's or the driver's "nowayout" option, a device that has been opened runs until the
// machine is reset. [Device.Disarm] then keeps feeding it from a goroutine that exits at the next
// Arm or at [Device.Close]. As a result, a standby's machine is reset when its manager dies or
// freezes, and any machine is reset when its manager exits. Leave nowayout off unless you want
// that.
//
// # Other systems
//
// The package compiles on all systems. On unsupported ones New returns [ErrUnsupported].
package watchdog
