// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package savedwal

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gausskit/gausskit/ha"
	"github.com/gausskit/gausskit/internal/data/gate"
	"github.com/gausskit/gausskit/internal/engine"
	"github.com/gausskit/gausskit/internal/format/walfile"
	"github.com/gausskit/gausskit/internal/host/atomicfile"
)

// manifestName is the name of the file that describes a set of saved WAL files. The manifest is
// written after the WAL files.
const manifestName = "saved-wal.json"

// setName matches the name of a directory of saved WAL, which consists of the member name, a
// timestamp and an ID. Only matching directories are ever removed, so the parent directory may be
// shared with other members and other files.
var setName = regexp.MustCompile(`^(.+)-\d{8}T\d{6}Z-[0-9a-f]{8}$`) // read-only

// Store holds the saved WAL of one member.
type Store struct {
	cfg    ha.WALSaving
	member ha.MemberID
	owner  atomicfile.Owner
	log    *zap.Logger
}

// New returns the store of a member. It does not touch the disk.
func New(cfg ha.WALSaving, member ha.MemberID, runDir string, owner atomicfile.Owner, log *zap.Logger) Store {
	cfg.Dir = cmp.Or(cfg.Dir, filepath.Join(runDir, "saved-wal"))
	cfg.MaxSize, cfg.Keep = cmp.Or(cfg.MaxSize, ha.DefaultSavedWALSize), cmp.Or(cfg.Keep, ha.DefaultSavedWALKeep)
	return Store{cfg: cfg, member: member, owner: owner, log: log}
}

// Validate reports each invalid field of a configuration.
func Validate(cfg ha.WALSaving, dataDir string, report func(field, format string, args ...any)) {
	switch {
	case cfg.Dir == "":
	case !filepath.IsAbs(cfg.Dir):
		report("SavedWAL.Dir", "%q: want an absolute path", cfg.Dir)
	case dataDir != "" && engine.ResolvesWithin(dataDir, filepath.Clean(cfg.Dir)):
		report("SavedWAL.Dir", "%q is inside the data directory, where a rewind or a copy would remove it", cfg.Dir)
	}
	if cfg.Keep < 0 {
		report("SavedWAL.Keep", "%d: want 1 or more", cfg.Keep)
	}
}

// Preserve saves the WAL that the upstream lacks, logs the result and adds it to an inquiry.
func (s Store) Preserve(ctx context.Context, t Tail, q *gate.Inquiry) error {
	saved, segments, found, err := t.examine(ctx)
	if err != nil {
		return err
	}
	if !found {
		q.NothingToSave()
		return nil
	}
	names := s.describe(ctx, t, &saved, segments)
	if err := t.markConfirmed(ctx, q, &saved); err != nil {
		return err
	}
	sets, _ := s.sets() // if the directory is unusable, s.save reports the error
	if i := slices.IndexFunc(sets, func(old ha.SavedWAL) bool { return old.ID == saved.ID }); i >= 0 {
		saved = sets[i]
	} else if saved, err = s.save(ctx, t, saved, names); err != nil {
		return err
	}
	return q.Review(ctx, saved)
}

// describe completes the description of a set, and returns the names of the segments that fit in it.
func (s Store) describe(ctx context.Context, t Tail, saved *ha.SavedWAL, segments []walfile.Segment) (names []string) {
	for _, segment := range segments {
		if saved.Size+ha.Bytes(segment.Size) > s.cfg.MaxSize {
			addProblem(saved, fmt.Sprintf("only %d of %d segments fit the size limit of %v", len(names), len(segments), s.cfg.MaxSize))
			break
		}
		names, saved.Size = append(names, segment.Name), saved.Size+ha.Bytes(segment.Size)
	}
	saved.ID = t.identify(ctx, *saved, names)
	saved.Member = s.member
	saved.Wall = time.Now().UnixNano()
	return names
}

// pathOf returns the directory of a set.
func (s Store) pathOf(saved ha.SavedWAL) string {
	stamp := time.Unix(0, saved.Wall).UTC().Format("20060102T150405Z")
	return filepath.Join(s.cfg.Dir, fmt.Sprintf("%s-%s-%s", s.member, stamp, saved.ID))
}

// save copies diverged WAL that has not been saved before. It returns an error only if ctx is done.
func (s Store) save(ctx context.Context, t Tail, saved ha.SavedWAL, names []string) (ha.SavedWAL, error) {
	if len(names) > 0 {
		saved.Path = s.pathOf(saved)
		if err := s.write(ctx, t, saved, names); err != nil {
			saved.Path, saved.Size = "", 0
			addProblem(&saved, err.Error())
		}
	}
	if ctx.Err() != nil {
		return saved, ctx.Err()
	}
	level, text := zap.WarnLevel, "saved the WAL that the new primary lacks"
	if saved.Path == "" {
		level, text = zap.ErrorLevel, "cannot save the WAL that the new primary lacks"
	} else if saved.Commits == 0 {
		level = zap.InfoLevel
	}
	fields := []zap.Field{
		zap.Stringer("committedTransactions", saved.Commits), zap.String("path", saved.Path), zap.Stringer("size", saved.Size),
		zap.Uint32("timeline", saved.Timeline), zap.Stringer("fork", saved.Fork), zap.Stringer("end", saved.End),
	}
	if saved.Problem != "" {
		fields = append(fields, zap.String("problem", saved.Problem))
	}
	s.log.Log(level, text, fields...)
	return saved, nil
}

func addProblem(s *ha.SavedWAL, text string) {
	s.Problem = strings.TrimPrefix(s.Problem+"; "+text, "; ")
}

// write saves a set of WAL files durably, and removes the partial set if it fails. Older sets are
// removed only after the new one is complete.
func (s Store) write(ctx context.Context, t Tail, saved ha.SavedWAL, names []string) error {
	if err := engine.MakeDir(s.cfg.Dir, s.owner); err != nil {
		return err
	}
	root, err := os.OpenRoot(s.cfg.Dir)
	if err != nil {
		return err
	}
	defer root.Close()
	set := filepath.Base(saved.Path)
	if err := s.fill(ctx, root, t, saved, names); err != nil {
		return errors.Join(err, root.RemoveAll(set))
	}
	s.prune(root, saved.Path)
	return nil
}

func (s Store) fill(ctx context.Context, root *os.Root, t Tail, saved ha.SavedWAL, names []string) error {
	set := filepath.Base(saved.Path)
	if err := root.Mkdir(set, 0o700); err != nil {
		return err
	}
	if s.owner.Set {
		if err := root.Lchown(set, s.owner.UID, s.owner.GID); err != nil {
			return err
		}
	}
	for i, name := range slices.Concat(names, t.Extra) {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		from, err := t.Dir.OpenFile(name)
		if i >= len(names) && err != nil {
			continue
		}
		if err != nil {
			return err
		}
		if err := errors.Join(s.create(root, filepath.Join(set, name), from), from.Close()); err != nil {
			return err
		}
	}
	manifest, err := json.MarshalIndent(saved, "", "  ")
	if err != nil {
		return err
	}
	if err := s.create(root, filepath.Join(set, manifestName), strings.NewReader(string(manifest)+"\n")); err != nil {
		return err
	}
	return errors.Join(atomicfile.SyncDir(saved.Path), atomicfile.SyncDir(s.cfg.Dir), atomicfile.SyncDir(filepath.Dir(s.cfg.Dir)))
}

func (s Store) create(root *os.Root, name string, from io.Reader) error {
	f, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if _, err = io.Copy(f, from); err == nil && s.owner.Set {
		err = f.Chown(s.owner.UID, s.owner.GID)
	}
	return errors.Join(err, f.Sync(), f.Close())
}

// prune removes the sets of saved WAL that exceed the retention limit, but never the newest.
// Incomplete sets and sets without commits are removed first.
func (s Store) prune(root *os.Root, newest string) {
	sets, err := s.sets()
	sets = slices.DeleteFunc(sets, func(old ha.SavedWAL) bool { return old.Path == newest })
	worth := func(set ha.SavedWAL) int {
		switch {
		case set.ID == "":
			return 0
		case set.Commits == 0:
			return 1
		}
		return 2
	}
	slices.SortStableFunc(sets, func(a, b ha.SavedWAL) int { return worth(a) - worth(b) })
	for _, old := range sets[:max(0, len(sets)+1-s.cfg.Keep)] {
		s.log.Info("removing old saved WAL", zap.String("path", old.Path), zap.Stringer("committedTransactions", old.Commits))
		err = errors.Join(err, root.RemoveAll(filepath.Base(old.Path)))
	}
	if err != nil {
		s.log.Warn("cannot remove old saved WAL", zap.Error(err))
	}
}

// List returns the member's complete sets of saved WAL, oldest first.
func (s Store) List() ([]ha.SavedWAL, error) {
	sets, err := s.sets()
	return slices.DeleteFunc(sets, func(set ha.SavedWAL) bool { return set.ID == "" }), err
}

// sets returns all of the member's sets of saved WAL, oldest first. If a set's manifest is
// unreadable, its ID is empty.
func (s Store) sets() ([]ha.SavedWAL, error) {
	root, err := os.OpenRoot(s.cfg.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer root.Close()
	entries, err := fs.ReadDir(root.FS(), ".")
	var sets []ha.SavedWAL
	for _, entry := range entries {
		if m := setName.FindStringSubmatch(entry.Name()); m == nil || m[1] != string(s.member) || !entry.IsDir() {
			continue
		}
		var set ha.SavedWAL
		if text, err := root.ReadFile(filepath.Join(entry.Name(), manifestName)); err != nil || json.Unmarshal(text, &set) != nil {
			set = ha.SavedWAL{Commits: ha.CommitsUnknown}
		}
		set.Path = filepath.Join(s.cfg.Dir, entry.Name())
		sets = append(sets, set)
	}
	slices.SortStableFunc(sets, func(a, b ha.SavedWAL) int { return cmp.Compare(a.Wall, b.Wall) })
	return sets, err
}
