// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

// Package volume reads the volumes of DSS, the shared storage of openGauss, from devices or images.
// It is read-only, written in pure Go, and needs neither a server nor a library. Use it to inspect
// a group whose servers are not running, to recover files from a damaged group, or to verify a
// copy.
//
// # What it shows
//
// A volume group consists of an entry volume, which holds the metadata, and up to 255 more volumes.
// [OpenFiles] and [OpenGroup] open a group from paths, and [Open] from any [io.ReaderAt]. Then:
//
//   - [Group.Info], [Group.Volumes] and [Group.Usage] report what dsscmd lsvg
//     does, and more.
//   - [Group.FS] is the directory tree as an [fs.FS]. Files also implement
//     [io.ReaderAt] and [io.Seeker], and links are followed.
//   - [Group.RecycleFS] holds the remains of deleted files.
//   - [Group.Redo] reports changes that were logged but not applied.
//   - [Group.Root] and [Group.Entries] return the nodes as stored on disk,
//     including deleted ones.
//   - [Group.Check] checks all metadata and reports every problem.
//
// # What it promises
//
// Every structure that has a checksum is verified each time it is read. On a mismatch it is read
// again, because a server may have been writing it. The header, core control, volume control, root
// block and redo control have a backup copy, which is used if the primary copy is damaged;
// [Group.Findings] reports that. No other structure has a second copy, and file data has no
// checksum.
//
// Damage is reported as a [*CorruptError], which names the volume, offset, structure, field and
// reason, or as a [*ReadError] with the reader's error. No volume content can cause a panic or an
// endless loop. Memory use is bounded by the data actually read, not by counts stored on the
// volume.
//
// # What it does not
//
// The package never writes, replays redo or takes locks. If a server is writing the volumes, the
// results are not a consistent snapshot; reopen the group to see changes. [Group.Check] repeats its
// check so that concurrent writes are not mistaken for damage. Groups on Ceph or VTABLE are not
// supported.
//
// The package supports the format of software version 2, and of versions 0 and 1, which keep the
// redo log elsewhere. layout.go lists the offsets and their sources.
package volume
