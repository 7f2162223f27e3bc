// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package prewarm

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/bits"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/gausskit/gausskit/internal/engine"
)

// ListFile is the name of the list in a data directory.
const ListFile = "autoprewarm.blocks"

// maxMemory limits the size of a List. It is enough for blocks from every part of 2 TB of tables.
const maxMemory = 32 << 20

// Layout describes the files of a database.
type Layout struct {
	BlockSize     int64  // bytes
	SegmentBlocks uint32 // blocks in each file of a relation
}

// segment identifies one file of a relation.
type segment struct{ database, tablespace, relation, fork, number uint32 }

// List is a set of blocks.
type List struct {
	layout Layout
	files  map[segment][]uint64 // one bit for each block
}

// Parse reads a list: a line with the number of blocks, and a line for each block with its database,
// tablespace, relation, fork and number. Blocks that do not fit into the memory limit are left out.
func Parse(r io.Reader, layout Layout) (List, error) {
	const perFile = 100 // bytes that a map entry needs
	if layout.BlockSize <= 0 || layout.SegmentBlocks == 0 {
		return List{}, fmt.Errorf("%s: invalid block layout %+v", ListFile, layout)
	}
	l, memory := List{layout, map[segment][]uint64{}}, 0
	lines := bufio.NewScanner(r)
	for n := 1; lines.Scan(); n++ {
		if n == 1 && bytes.HasPrefix(lines.Bytes(), []byte("<<")) {
			continue
		}
		f, ok := parseLine(lines.Bytes())
		if !ok {
			return List{}, errors.Join(lines.Err(), fmt.Errorf("%s: line %d does not have five numbers", ListFile, n))
		}
		file, block := segment{f[0], f[1], f[2], f[3], f[4] / layout.SegmentBlocks}, f[4]%layout.SegmentBlocks
		words := l.files[file]
		if more := int(block/64) + 1 - len(words); more > 0 {
			need := 8 * more
			if len(words) == 0 {
				need += perFile
			}
			if memory+need > maxMemory {
				continue
			}
			memory, words = memory+need, append(words, make([]uint64, more)...)
			l.files[file] = words
		}
		words[block/64] |= 1 << (block % 64)
	}
	return l, lines.Err()
}

func parseLine(line []byte) (fields [5]uint32, ok bool) {
	for i := range fields {
		text, rest, more := bytes.Cut(line, []byte(","))
		n, err := strconv.ParseUint(string(text), 10, 32)
		if err != nil || more != (i < len(fields)-1) {
			return fields, false
		}
		fields[i], line = uint32(n), rest
	}
	return fields, true
}

// Load asks the kernel to cache the listed blocks of a data directory. Before each request it calls pace with the
// number of bytes, and stops if that fails. Files that do not exist are skipped, because the list is
// never current. A file that cannot be read does not keep the others from being loaded.
func (l List) Load(dataDir string, pace func(bytes int64) error) (failed error) {
	spaces := map[uint32]string{}
	for file, words := range l.files {
		if _, known := spaces[file.tablespace]; !known {
			spaces[file.tablespace] = tablespaceDir(dataDir, file.tablespace)
		}
		path := file.path(spaces[file.tablespace])
		if path == "" {
			continue
		}
		unread, stopped := l.loadFile(path, words, pace)
		if stopped != nil {
			return stopped
		}
		if failed == nil && unread != nil && !errors.Is(unread, fs.ErrNotExist) {
			failed = fmt.Errorf("load %s: %w", path, unread)
		}
	}
	return failed
}

func (l List) loadFile(path string, words []uint64, pace func(int64) error) (unread, stopped error) {
	const longest = 128 << 10 // Linux shortens a request to the device's readahead, which is this by default
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err, nil
	}
	defer f.Close()
	size := l.layout.BlockSize
	for i, word := range words {
		for word != 0 {
			first := bits.TrailingZeros64(word)
			count := min(int64(bits.TrailingZeros64(^(word >> first))), max(longest/size, 1))
			word &^= (1<<count - 1) << first
			if err := pace(count * size); err != nil {
				return nil, err
			}
			if err := willNeed(f, int64(64*i+first)*size, count*size); err != nil {
				return err, nil
			}
		}
	}
	return nil, nil
}

// The OIDs of the built-in tablespaces (pg_tablespace.dat).
const defaultSpace, globalSpace = 1663, 1664

// tablespaceDir returns this server's directory in a tablespace, or "" if it has none.
func tablespaceDir(dataDir string, oid uint32) string {
	switch oid {
	case defaultSpace:
		return filepath.Join(dataDir, "base")
	case globalSpace:
		return filepath.Join(dataDir, "global")
	}
	link, prefix := filepath.Join(dataDir, "pg_tblspc", fmt.Sprint(oid)), engine.TablespacePrefix(dataDir)
	if names, _ := fs.Glob(os.DirFS(link), prefix+"*"); len(names) > 0 { // the pattern is valid
		return filepath.Join(link, names[0])
	}
	return ""
}

// path returns the file's path in the directory of its tablespace (GetRelationPath in relpath.c), or "" if
// there is nothing to load.
func (s segment) path(dir string) string {
	forks := [...]string{"", "_fsm", "_vm"}
	if dir == "" || s.fork >= uint32(len(forks)) {
		return ""
	}
	if s.tablespace != globalSpace {
		dir = filepath.Join(dir, fmt.Sprint(s.database))
	}
	name := fmt.Sprint(s.relation) + forks[s.fork]
	if s.number > 0 {
		name += "." + fmt.Sprint(s.number)
	}
	return filepath.Join(dir, name)
}
