// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package dss_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gausskit/gausskit/dss"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

const (
	scsiHosts   = 3
	scsiVolumes = 3 // two for the group data, and one for the group log
	scsiOwner   = 65534
	volumeSize  = 1 << 30
	targetDir   = "/sys/kernel/config/target"
)

// array is a set of SCSI disks of Linux's target, with one initiator for each host.
type array struct {
	*testing.T
	dir, program string
	disks        [scsiHosts][scsiVolumes]string
}

// configure creates a directory of the target for the duration of the test, and writes pairs of
// attributes and values in it.
func (a *array) configure(dir string, pairs ...string) {
	a.Helper()
	testkit.Must(a, os.Mkdir(dir, 0o755))
	a.Cleanup(func() { _ = os.Remove(dir) }) // the kernel reports a directory that is still in use
	for pair := range slices.Chunk(pairs, 2) {
		testkit.Must(a, os.WriteFile(filepath.Join(dir, pair[0]), []byte(pair[1]), 0o600))
	}
}

func newArray(t *testing.T) *array {
	server := os.Getenv("GAUSSKIT_DSSSERVER")
	if _, err := os.Stat("/sys/module/tcm_loop"); err != nil || server == "" || os.Getuid() != 0 {
		t.Skip("needs root, the kernel modules target_core_file and tcm_loop, and dsscmd and perctrl beside GAUSSKIT_DSSSERVER")
	}
	dir, err := os.MkdirTemp("", "scsi") // DSS limits the length of a volume's path
	a := &array{T: t, dir: dir, program: filepath.Join(filepath.Dir(server), "dsscmd")}
	testkit.Must(a, errors.Join(err, os.Chmod(dir, 0o755), os.MkdirAll(targetDir+"/loopback", 0o755)))
	t.Cleanup(func() {
		if t.Failed() {
			errs, _ := exec.Command("sh", "-c", "cd "+dir+"; for h in home*; do grep -rh ERROR $h | tail -5; done").Output() // only for the log
			t.Logf("the last errors of dsscmd:\n%s", errs)
		}
		testkit.Must(a, os.RemoveAll(dir))
	})
	files := fmt.Sprintf("%s/core/fileio_%d", targetDir, os.Getpid())
	a.configure(files)
	for v := range scsiVolumes {
		a.configure(fmt.Sprint(files, "/volume", v), "control", fmt.Sprintf("fd_dev_name=%s/file%d,fd_dev_size=%d", dir, v, volumeSize),
			"enable", "1", "wwn/vpd_unit_serial", fmt.Sprintf("%x%d", os.Getpid(), v))
		testkit.Must(a, os.Truncate(fmt.Sprint(dir, "/file", v), volumeSize))
	}
	for h := range scsiHosts {
		port := fmt.Sprintf("%s/loopback/naa.5001405%08x%d", targetDir, os.Getpid(), h)
		a.configure(port)
		a.configure(port+"/tpgt_1", "nexus", fmt.Sprintf("naa.6001405%08x%d", os.Getpid(), h))
		address, err := os.ReadFile(port + "/tpgt_1/address")
		testkit.Must(a, err)
		for v := range scsiVolumes {
			lun := fmt.Sprint(port, "/tpgt_1/lun/lun_", v)
			a.configure(lun)
			testkit.Must(a, os.Symlink(fmt.Sprint(files, "/volume", v), lun+"/disk"))
			t.Cleanup(func() { testkit.Must(a, os.Remove(lun+"/disk")) })
			testkit.Await(t, time.Minute, "a SCSI disk", func() bool {
				found, _ := filepath.Glob(fmt.Sprintf("/sys/class/scsi_device/%s:%d/device/block/*", strings.TrimSpace(string(address)), v))
				if len(found) == 0 {
					return false
				}
				a.disks[h][v] = "/dev/" + filepath.Base(found[0])
				return os.Chown(a.disks[h][v], scsiOwner, scsiOwner) == nil
			})
		}
		a.writeHome(h)
	}
	return a
}

func (a *array) volume(v int) string { return fmt.Sprint(a.dir, "/volume", v) }
func (a *array) home(h int) string   { return fmt.Sprint(a.dir, "/home", h) }

func (a *array) writeHome(h int) {
	home := a.home(h)
	testkit.Must(a, errors.Join(os.MkdirAll(home+"/cfg", 0o700),
		os.WriteFile(home+"/cfg/dss_vg_conf.ini", fmt.Appendf(nil, "data:%s\nlog:%s\n", a.volume(0), a.volume(2)), 0o600),
		os.WriteFile(home+"/cfg/dss_inst.ini", fmt.Appendf(nil, "INST_ID=%d\nSTORAGE_MODE=SHARE_DISK\nLSNR_PATH=%s\n_DISK_LOCK_FILE_PATH=%[2]s\n"+
			"DSS_NODES_LIST=0:127.0.0.1:1611,1:127.0.0.1:1612,2:127.0.0.1:1613\n", h, home), 0o600)))
	for _, name := range []string{"", "cfg", "cfg/dss_vg_conf.ini", "cfg/dss_inst.ini"} {
		testkit.Must(a, os.Chown(filepath.Join(home, name), scsiOwner, scsiOwner))
	}
}

// on returns the command of a host. Until the next call, the paths of the volumes lead to the disks of
// that host, because all hosts must use the same paths.
func (a *array) on(h int) dss.Cmd {
	a.Helper()
	for v, disk := range a.disks[h] {
		var info syscall.Stat_t
		_ = os.Remove(a.volume(v)) // Mknod reports a file that remains
		testkit.Must(a, syscall.Stat(disk, &info))
		testkit.Must(a, errors.Join(syscall.Mknod(a.volume(v), syscall.S_IFBLK|0o600, int(info.Rdev)), os.Chown(a.volume(v), scsiOwner, scsiOwner)))
	}
	return dss.Cmd{Path: a.program, Home: a.home(h), Timeout: 2 * time.Minute}
}

func (a *array) createGroups() {
	c := a.on(0)
	testkit.Must(a, errors.Join(c.CreateGroup(a.Context(), "data", a.volume(0), 2048), c.CreateGroup(a.Context(), "log", a.volume(2), 2048)))
	if out := a.dsscmd(0, "adv", "-g", "data", "-v", a.volume(1), "-f", "-D", c.Home); !strings.Contains(out, "Succeed") {
		a.Fatalf("cannot add a volume: %s", out)
	}
}

// dsscmd runs a command that [dss.Cmd] does not offer, confirms its prompt, and returns its output.
func (a *array) dsscmd(h int, args ...string) string {
	cmd, bin := exec.CommandContext(a.Context(), a.program, args...), filepath.Dir(a.program)
	cmd.Env = []string{"DSS_HOME=" + a.on(h).Home, "PATH=" + bin, "LD_LIBRARY_PATH=" + bin + "/../lib"}
	cmd.Stdin = strings.NewReader("yes\n")
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: scsiOwner, Gid: scsiOwner}}
	out, err := cmd.CombinedOutput()
	return fmt.Sprintf("%s(%v)", out, err)
}

// onlyWriters checks that these hosts can write to every volume, and the others to none.
func (a *array) onlyWriters(after string, hosts ...int) {
	a.Helper()
	for h, disks := range a.disks {
		for v, disk := range disks {
			f, err := os.OpenFile(disk, os.O_WRONLY|os.O_SYNC, 0)
			testkit.Must(a, err)
			_, err = f.WriteAt(make([]byte, 4096), volumeSize-4096)
			testkit.Must(a, f.Close())
			if (err == nil) != slices.Contains(hosts, h) {
				a.Errorf("after %s, the write of host %d to volume %d returns %v; only the hosts %v should write", after, h, v, err, hosts)
			}
		}
	}
}

// isRegistered checks the state of an instance, as each host sees it.
func (a *array) isRegistered(instance int, want dss.RegState) {
	a.Helper()
	for h := range scsiHosts {
		if got, err := a.on(h).Registration(a.Context(), instance); err != nil || got.State != want {
			a.Errorf("host %d sees instance %d as %v, %v; want %v", h, instance, got.State, err, want)
		}
	}
}

// cannotFence checks that a host's attempt to fence another one is not confirmed.
func (a *array) cannotFence(h, victim int, reason string) {
	a.Helper()
	ctx, cancel := context.WithTimeout(a.Context(), 10*time.Second)
	defer cancel()
	_, err := a.on(h).Fence(ctx, victim, dss.FenceOptions{})
	if !errors.Is(err, dss.ErrNotFenced) || !strings.Contains(err.Error(), reason) {
		a.Errorf("host %d fences instance %d: got %v, want ErrNotFenced and %q", h, victim, err, reason)
	}
	a.Log(err)
}

func (a *array) fence(h, victim int) {
	a.Helper()
	ctx, cancel := context.WithTimeout(a.Context(), 20*time.Second)
	defer cancel()
	proof, err := a.on(h).Fence(ctx, victim, dss.FenceOptions{})
	if err != nil {
		volumes, _ := a.on(h).Reservations(a.Context()) // only for the message
		a.Fatalf("%v; the reservations are %+v; inq_reg prints %s", err, volumes, a.dsscmd(h, "inq_reg", "-i", fmt.Sprint(victim)))
	}
	if a.Logf("%+v", proof); len(proof.Volumes) != scsiVolumes {
		a.Errorf("the fence was verified on %d volumes, want %d", len(proof.Volumes), scsiVolumes)
	}
}

// TestFenceOnSCSIDisks runs the real dsscmd on disks with persistent reservations, and judges each fence
// by whether the victim can still write.
func TestFenceOnSCSIDisks(t *testing.T) {
	a, ctx := newArray(t), t.Context()
	a.onlyWriters("the creation", 0, 1, 2) // this also clears the unit attentions of new disks, at which dsscmd fails
	a.createGroups()
	a.cannotFence(1, 0, "no registration keys")
	for h := range scsiHosts {
		testkit.Must(a, a.on(h).Register(ctx))
	}
	a.isRegistered(0, dss.RegFull)
	a.onlyWriters("the registration", 0, 1, 2)

	a.fence(1, 0) // the first host holds the reservation
	a.onlyWriters("the fence of the holder", 1, 2)
	a.isRegistered(0, dss.RegNone)
	a.cannotFence(0, 1, "its key is still registered")
	a.onlyWriters("a fence by the victim", 1, 2)
	a.fence(2, 0)
	a.fence(1, 2)
	a.onlyWriters("the second fence", 1)

	testkit.Must(a, a.on(0).Register(ctx))
	a.onlyWriters("the return of a victim", 0, 1)

	// The reservation ends with the registration of its holder, and with it every fence.
	testkit.Must(a, a.on(1).Unregister(ctx))
	a.onlyWriters("the holder has left", 0, 1, 2)
	a.cannotFence(0, 2, "")
	testkit.Must(a, a.on(0).Register(ctx))
	a.fence(0, 2)
	a.onlyWriters("a new reservation", 0)
}
