// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package watchdog

// Handle is an open device.
type Handle = handle

// NewFake returns a fake device. The open argument is the function that opens it, and the sys
// argument is its sysfs directory.
func NewFake(path, sys string, open func(string) (Handle, error)) *Device {
	return &Device{path: path, sys: sys, open: open}
}

// Supported reports whether this system supports real devices.
const Supported = supported

// OpenDevice opens a file as a real device.
var OpenDevice = openDevice
