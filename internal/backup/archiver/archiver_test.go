// Copyright 2026 The gausskit Authors
// SPDX-License-Identifier: Apache-2.0

package archiver_test

import (
	"encoding/binary"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gausskit/gausskit/internal/backup/archiver"
	"github.com/gausskit/gausskit/internal/backup/restore"
	"github.com/gausskit/gausskit/internal/testinfra/testkit"
)

func TestMain(m *testing.M) {
	archiver.Helper()
	os.Exit(m.Run())
}

const segment = "000000010000000000000001"

// server is a data directory whose archive command uses a repository. Its database has the identifier 7.
type server struct {
	testing.TB
	archiver.Settings
	dataDir string
	helper  archiver.Command
	env     []string
	edit    func(script string) string // may be nil
}

// fakeRclone has the two commands of rclone that the archiver uses, for a directory.
const fakeRclone = `#!/bin/sh
case $1 in
lsf) [ ! -d "$2" ] || ls "$2" ;;
copyto) mkdir -p "${5%/*}" && cat "$4" >"$5" ;;
*) exit 2 ;;
esac
`

func newServer(t testing.TB, home string, bucket bool, helper archiver.Command) *server {
	dir := filepath.Join(t.TempDir(), "it's 100% $odd")
	s := &server{TB: t, dataDir: dir, helper: helper, Settings: archiver.Settings{Home: home, ControlFile: dir + "/control", RunDir: dir, Permit: "h:1 here/"}}
	testkit.Must(t, os.MkdirAll(filepath.Join(home, "wal", "7"), 0o700))
	s.write("control", string(binary.NativeEndian.AppendUint64(nil, 7)))
	s.write(archiver.PermitFile, "h:1 here/7\n")
	if bucket {
		s.Rclone = s.write("rclone", fakeRclone)
	}
	return s
}

func (s *server) write(name, content string) (path string) {
	path = filepath.Join(s.dataDir, name)
	testkit.Must(s, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o700))
	return path
}

// push runs the archive command for a file in the data directory, and returns its exit status.
func (s *server) push(path string) int {
	script := s.Script(s.helper, nil)
	if s.edit != nil {
		script = s.edit(script)
	}
	cmd := exec.CommandContext(s.Context(), "/bin/sh", s.write("script", script), path, filepath.Base(path), restore.IDFile)
	cmd.Dir, cmd.Env = s.dataDir, append(os.Environ(), s.env...)
	if err := cmd.Run(); cmd.ProcessState == nil {
		s.Fatal(err)
	}
	return cmd.ProcessState.ExitCode()
}

// offer runs the archive command in a term. The server passes a file in pg_xlog, and the manager one in another directory.
func (s *server) offer(term uint32, dir, name, content string) int {
	s.write("term_file", string(binary.NativeEndian.AppendUint32(nil, term)))
	s.write(dir+"/"+name, content)
	return s.push(dir + "/" + name)
}

func (s *server) lastError() string {
	text, _ := os.ReadFile(filepath.Join(s.RunDir, archiver.ErrorFile))
	return string(text)
}

// contents returns the unpacked files below a directory of the repository, in the order of their paths.
func (s *server) contents(dir string) (list []string) {
	testkit.Must(s, filepath.WalkDir(filepath.Join(s.Home, dir), func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return nil // the directory may be missing
		}
		out, _ := exec.CommandContext(s.Context(), "gzip", "-dc", path).Output() // empty for a damaged file
		list = append(list, string(out))
		return nil
	}))
	return list
}

// restored returns the content that a restore gets for a segment.
func (s *server) restored(name string) string {
	path := filepath.Join("wal", "7", name+".gz")
	if s.Rclone != "" {
		path = filepath.Join("wal", "7", name[:16], name)
	}
	versions := append([]string{""}, s.contents(path)...)
	return versions[len(versions)-1]
}

// eachArchiver runs a test with the helper and with the script alone, for a directory and for a bucket.
func eachArchiver(t *testing.T, test func(*server)) {
	for kind, helper := range map[string]archiver.Command{"helper": archiver.Helper(), "script": {}} {
		for place, bucket := range map[string]bool{"directory": false, "bucket": true} {
			t.Run(kind+"/"+place, func(t *testing.T) { test(newServer(t, t.TempDir(), bucket, helper)) })
		}
	}
}

func TestArchiverNeedsThePermitForItsDatabase(t *testing.T) {
	eachArchiver(t, func(s *server) {
		refused := func(when, cause string) {
			s.Helper()
			if got := s.offer(1, "pg_xlog", segment, "x"); fmt.Sprint(got) != restore.ExitArchiveNotReady || !strings.Contains(s.lastError(), cause) {
				s.Errorf("%s, the status is %d with the error %q, want %s with %q", when, got, s.lastError(), restore.ExitArchiveNotReady, cause)
			}
		}
		s.write(archiver.PermitFile, "clone:1 here/7\n")
		refused("with the permit of another address", "owns it")
		s.write(archiver.PermitFile, "h:1 here/7\n")
		s.write(restore.IDFile, "20260314-101500\r\n")
		refused("after a restore", "7-20260314-101500")
		if got := s.contents(""); got != nil {
			s.Errorf("the repository has %q, want nothing", got)
		}
		s.write(archiver.PermitFile, "h:1 here/7-20260314-101500\n")
		testkit.Must(s, os.Mkdir(s.Home+"/wal/7-20260314-101500", 0o700))
		if got := s.offer(1, "pg_xlog", segment, "x"); got != 0 || s.lastError() != "" || !slices.Equal(s.contents("wal/7-20260314-101500"), []string{"x"}) {
			s.Errorf("with the permit, the status is %d with the error %q, want the segment in the new archive", got, s.lastError())
		}
		if got := s.push("pg_xlog/absent"); got != 1 || !strings.Contains(s.lastError(), "absent") {
			s.Errorf("for a missing file, the status is %d with the error %q, want 1 and its name", got, s.lastError())
		}
	})
}

func TestLaterTermWins(t *testing.T) {
	eachArchiver(t, func(s *server) {
		for i, step := range []struct {
			term         uint32
			dir, content string
			onPrimary    bool
			status       int
			want         string
		}{
			{9, "pg_xlog", "first", false, 0, "first"},
			{9, "pg_xlog", "first", false, 0, "first"},
			{10, "pg_xlog", "second", false, 0, "second"},
			{9, "pg_xlog", "second", false, 0, "second"},
			{9, "pg_xlog", "deposed", false, 1, "second"},
			{9, "copy", "saved", false, 0, "second"},
			{12, "copy", "second", false, 0, "second"}, // a standby after a failed promotion records no term
			{10, "pg_xlog", "third", false, 0, "third"},
			{14, "copy", "fourth", true, 0, "fourth"},
			{11, "pg_xlog", "third", false, 1, "fourth"},
		} {
			s.env = []string{fmt.Sprint("GAUSSKIT_ON_PRIMARY=", step.onPrimary)}
			status := s.offer(step.term, step.dir, segment, step.content)
			if got := s.restored(segment); status != step.status || got != step.want || strings.Contains(s.lastError(), "a later primary") != (status != 0) {
				s.Fatalf("step %d has the status %d with the error %q, and leaves %q; want %d and %q", i, status, s.lastError(), got, step.status, step.want)
			}
		}
		all := slices.Concat(s.contents("wal"), s.contents("replaced"))
		slices.Sort(all)
		if want := []string{"first", "fourth", "saved", "second", "third"}; !slices.Equal(all, want) {
			s.Errorf("the repository has %q, want %q", all, want)
		}
	})
}

// asReleased replaces a script with that of release 0.6.0, and keeps its variables.
func asReleased(t testing.TB) func(string) string {
	released, err := os.ReadFile("testdata/script-0.6.0.txt")
	testkit.Must(t, err)
	return func(script string) string {
		variables, _, _ := strings.Cut(script, "\n#")
		return variables + "\n" + string(released)
	}
}

// withCommand makes the gausskit command the helper of a script that has none. It takes longer to start than the test's program.
func withCommand(t testing.TB) func(string) string {
	program := filepath.Join(t.TempDir(), "gausskit")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", program, "../../../cmd/gausskit").CombinedOutput(); err != nil {
		t.Fatalf("cannot build the command: %v: %s", err, out)
	}
	info, err := os.Stat(program)
	testkit.Must(t, err)
	return strings.NewReplacer("_HELPER='", "_HELPER="+program+"'", "_STAMP='", fmt.Sprintf("_STAMP=%d %d'", info.Size(), info.ModTime().Unix())).Replace
}

// TestBothArchiversShareARepository alternates between them, or with release 0.6.0, as a rolling upgrade does, and compares the archive with a model.
func TestBothArchiversShareARepository(t *testing.T) {
	for seed := range uint64(4) {
		random, home := rand.New(rand.NewPCG(seed, 0)), t.TempDir()
		servers := []*server{newServer(t, home, seed%2 == 0, archiver.Helper()), newServer(t, home, seed%2 == 0, archiver.Command{})}
		if seed == 3 {
			servers[1].edit = asReleased(t)
		}
		var latest uint32
		model := map[string]string{}
		for step := range uint32(16) {
			s, term := servers[random.IntN(2)], step/3+random.Uint32N(3)
			name, content := fmt.Sprintf("%.23s%d", segment, random.IntN(2)), fmt.Sprint("written in ", term)
			latest = max(latest, term)
			if model[name] == "" || term == latest {
				model[name] = content
			}
			status := s.offer(term, "pg_xlog", name, content)
			if got := s.restored(name); got != model[name] || (status == 0) != (got == content) {
				t.Fatalf("seed %d, step %d: term %d gets the status %d (%s), and leaves %q; want %q", seed, step, term, status, s.lastError(), got, model[name])
			}
		}
	}
}

func TestLongerTailAndIntactSegmentReplaceTheirPredecessors(t *testing.T) {
	eachArchiver(t, func(s *server) {
		const tail = segment + ".00000010" + restore.TailSuffix
		s.Termless = true
		if status := s.offer(5, "pg_xlog", tail, "a") + s.offer(4, "pg_xlog", tail, "ab"); status != 0 || s.restored(tail) != "ab" || s.contents("replaced") != nil {
			s.Errorf("two tails have the status %d and leave %q, want only the longer one", status, s.contents(""))
		}
		if s.Rclone != "" { // the S3 server has checked each object
			return
		}
		testkit.Must(s, os.WriteFile(s.Home+"/wal/7/"+segment+".gz", make([]byte, 100), 0o600))
		if status := s.offer(5, "pg_xlog", segment, "intact"); status != 0 || s.restored(segment) != "intact" {
			s.Errorf("over a damaged file, the status is %d and the segment %q, want the intact one", status, s.restored(segment))
		}
	})
}

// TestScriptRunsOnlyTheFileOfItsManager has no gzip, so only the helper can archive.
func TestScriptRunsOnlyTheFileOfItsManager(t *testing.T) {
	s := newServer(t, t.TempDir(), false, archiver.Helper())
	s.env = []string{"PATH=" + filepath.Dir(s.write("bin/gzip", "#!/bin/sh\nexit 1\n")) + ":" + os.Getenv("PATH")}
	if status := s.offer(1, "pg_xlog", segment, "x"); status != 0 {
		t.Errorf("the status is %d (%s), want that the helper archives", status, s.lastError())
	}
	self, err := os.Executable()
	testkit.Must(t, err)
	replaced := strings.Replace(s.Script(s.helper, nil), self, "/bin/false", 1)
	cmd := exec.CommandContext(t.Context(), "/bin/sh", s.write("script", replaced), "pg_xlog/"+segment, segment, restore.IDFile)
	cmd.Dir = s.dataDir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("with another program in the helper's place, the script returns %v (%s), want that it archives by itself", err, out)
	}
}

// BenchmarkArchive stores a segment in a directory: a full one, and one that archive_timeout has ended.
func BenchmarkArchive(b *testing.B) {
	random, content := rand.New(rand.NewPCG(1, 0)), make([]byte, 0, 16<<20)
	for len(content) < cap(content)-100 {
		content = fmt.Appendf(content, "%016x row %d of the table with a name %x\x00\x00\x00\x00", len(content), random.IntN(1e6), random.Uint64())
	}
	for kind, edit := range map[string]func(string) string{"helper": withCommand(b), "script": nil, "0.6.0": asReleased(b)} {
		for fill, used := range map[string]int{"full": len(content), "switched": 1 << 16} {
			b.Run(fill+"/"+kind, func(b *testing.B) {
				s := newServer(b, b.TempDir(), false, archiver.Command{})
				s.edit = edit
				s.write("pg_xlog/"+segment, string(content[:used])+strings.Repeat("\x00", cap(content)-used))
				b.SetBytes(int64(cap(content)))
				for b.Loop() {
					if s.push("pg_xlog/"+segment) != 0 {
						b.Fatal(s.lastError())
					}
					testkit.Must(b, os.Remove(s.Home+"/wal/7/"+segment+".gz"))
				}
			})
		}
	}
}
