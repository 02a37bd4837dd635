package child

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
)

// elfFile returns the header of a 64-bit ELF program that requests the given loader.
func elfFile(machine uint16, loader string) string {
	head := make([]byte, 64+56)
	copy(head, "\x7fELF\x02\x01\x01")
	binary.LittleEndian.PutUint16(head[16:], 2) // The file type is ET_EXEC.
	binary.LittleEndian.PutUint16(head[18:], machine)
	binary.LittleEndian.PutUint32(head[20:], 1)
	binary.LittleEndian.PutUint64(head[32:], 64)
	binary.LittleEndian.PutUint16(head[52:], 64)
	binary.LittleEndian.PutUint16(head[54:], 56)
	binary.LittleEndian.PutUint16(head[56:], 1)
	binary.LittleEndian.PutUint32(head[64:], 3) // The program header type is PT_INTERP.
	binary.LittleEndian.PutUint64(head[64+8:], uint64(len(head)))
	binary.LittleEndian.PutUint64(head[64+32:], uint64(len(loader)+1))
	return string(head) + loader + "\x00"
}

// A child that fails to execute its program counts as spawned, as in Supervisor. It prints Supervisor's message
// followed by an explanation and a hint, whether the daemon or the shim detected the problem.
func TestTroubleInTheChild(t *testing.T) {
	dir, own := t.TempDir(), uint16(0)
	if self, err := os.ReadFile("/proc/self/exe"); err != nil {
		t.Fatal(err)
	} else {
		own = binary.LittleEndian.Uint16(self[18:])
	}
	refusal := "Can't drop privilege as nonroot user"
	if os.Getuid() == 0 {
		refusal = "Could not set groups of effective user"
	}
	nobody := uint32(1<<32 - 1)            // The value is too large for a 32-bit int.
	foreign := uint16(183 + 62 - int(own)) // This yields arm64 on amd64, and the reverse.
	architectures := map[uint16]string{62: "amd64", 183: "arm64"}
	for i, tt := range []struct {
		file   string // file is the content of the program.
		change func(*process.Spec)
		says   string // @FILE and @DIR stand for the program and its directory.
	}{
		{"", func(s *process.Spec) { s.Directory = dir + "/no/such" },
			"couldn't chdir to @DIR/no/such: ENOENT; '@DIR/no' does not exist"},
		{"x", func(s *process.Spec) { s.Directory = s.Command },
			"couldn't chdir to @FILE: ENOTDIR; '@FILE' is not a directory"},
		{"#!/bin/sh\r\nsleep 1\r\n", nil,
			`couldn't exec @FILE: ENOENT; '@FILE' has Windows line ends, so that its interpreter is '/bin/sh\r': convert it`},
		{"#!/no/such/interpreter\n", nil,
			"couldn't exec @FILE: ENOENT; the interpreter '/no/such/interpreter' of '@FILE' cannot be used: '/no' does not exist"},
		{"#! " + dir + "\n", nil, "couldn't exec @FILE: EACCES; "},
		{"echo x\n", nil, "couldn't exec @FILE: ENOEXEC; '@FILE' is a script without #!: begin it with #!/bin/sh, or"},
		{"\xef\xbb\xbf#!/bin/sh\n", nil, "couldn't exec @FILE: ENOEXEC; '@FILE' begins with a byte-order mark"},
		{"", nil, "couldn't exec @FILE: ENOEXEC; '@FILE' is empty"},
		{"#!\n", nil, "couldn't exec @FILE: ENOEXEC; the first line of '@FILE' names no interpreter"},
		{"#!/" + strings.Repeat("x/", 200) + "\n", nil,
			"couldn't exec @FILE: ENOEXEC; the first line of '@FILE' has 403 characters, and Linux reads 255"},
		{"MZ\x90\x00", nil, "couldn't exec @FILE: ENOEXEC; '@FILE' is a program for Windows"},
		{elfFile(foreign, "/lib/ld"), nil, "couldn't exec @FILE: ENOEXEC; '@FILE' was built for " +
			architectures[foreign] + ", this is " + architectures[own]},
		{elfFile(own, "/lib/no-such-ld.so.1"), nil,
			"couldn't exec @FILE: ENOENT; '@FILE' was built for another C library: its loader /lib/no-such-ld.so.1 does not exist"},
		{"#!/bin/sh\n", func(s *process.Spec) { s.Command += " a " + strings.Repeat("y", maxString) },
			"couldn't exec @FILE: E2BIG; argument 2 ('yyyyyyyyyyyyyyyyyyy…) has 131072 bytes, and Linux allows 131071"},
		{"#!/bin/sh\n", func(s *process.Spec) {
			s.Environment = []process.EnvVar{{Name: "BIG", Value: secret.String(strings.Repeat("y", maxString))}}
		}, "couldn't exec @FILE: E2BIG; the environment variable BIG has 131076 bytes, and Linux allows 131071"},
		{"x", func(s *process.Spec) { s.UID = int(nobody) }, "couldn't setuid to 4294967295: " + refusal},
	} {
		for _, umask := range []int{-1, 0o022} {
			path := filepath.Join(dir, "program"+string(rune('a'+i)))
			if err := os.WriteFile(path, []byte(tt.file), 0o755); err != nil {
				t.Fatal(err)
			}
			b := newBench(t, func(c *Config) {
				c.Spec.StartSecs, c.Spec.StartRetries, c.Spec.Umask, c.Spec.Command = 60, 0, umask, path
				if tt.change != nil {
					tt.change(c.Spec)
				}
			})
			b.start()
			info := b.await(process.Fatal)
			says := strings.NewReplacer("@FILE", path, "@DIR", dir).Replace(tt.says)
			if got := b.read("err"); !strings.HasPrefix(got, "supervisor: "+says) ||
				!strings.HasSuffix(got, "\nsupervisor: child process was not spawned\n") {
				t.Errorf("umask %o: stderr %q, want %q", umask, got, says)
			}
			if b.states() != "STARTING BACKOFF FATAL" ||
				!strings.HasPrefix(info.SpawnErr, "Exited too quickly (process log may have details)") {
				t.Errorf("%s: %s, %q", says, b.states(), info.SpawnErr)
			}
			if log := b.logged(); !strings.Contains(log, "spawned: 'p' with pid ") ||
				!strings.Contains(log, "spawnerr: "+says[:len("couldn't")]) ||
				!strings.Contains(log, "exited: p (exit status 127; not expected)") {
				t.Errorf("%s: log\n%s", says, log)
			}
		}
	}
}

// The output of a program that exits with 127 by itself is not treated as a spawn error.
func TestProgramThatEndsLikeTheShim(t *testing.T) {
	b := newBench(t, func(c *Config) { c.Spec.Umask = 0o022 }, "exit", "127")
	b.start()
	b.await(process.Exited)
	if strings.Contains(b.logged(), "spawnerr") {
		t.Error(b.logged())
	}
}

// The error explains a program that root can reach but its user cannot, and a noexec mount.
func TestProgramOutOfReach(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("needs root")
	}
	dir, err := os.MkdirTemp("", "reach")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	path := filepath.Join(dir, "private", "program")
	os.Mkdir(filepath.Dir(path), 0o700)
	os.WriteFile(path, []byte("#!/bin/sh\n"), 0o755)
	os.Chmod(dir, 0o755)
	says := func(want string, uid int) {
		t.Helper()
		b := newBench(t, func(c *Config) {
			c.Spec.StartSecs, c.Spec.StartRetries, c.Spec.Command, c.Spec.UID = 60, 0, path, uid
		})
		b.start()
		b.await(process.Fatal)
		if got := b.read("err"); !strings.HasPrefix(got, "supervisor: couldn't exec "+path+": "+want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
	says("EACCES; user 65534 may not enter '"+filepath.Dir(path)+"'", 65534)
	os.Chmod(filepath.Dir(path), 0o755)
	os.Chmod(path, 0o744)
	says("EACCES; user 65534 may not execute '"+path+"': chmod a+x", 65534)
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	says("ETXTBSY; another process has '"+path+"' open for writing", -1)
	file.Close()

	if err := unix.Mount("none", filepath.Dir(path), "tmpfs", unix.MS_NOEXEC, ""); err != nil {
		t.Skip("nothing can be mounted here:", err)
	}
	defer unix.Unmount(filepath.Dir(path), unix.MNT_DETACH)
	os.WriteFile(path, []byte("#!/bin/sh\n"), 0o755)
	_, err = lookup(path, nil)
	if want := "no permission to run command '" + path + "'; the file system of '" + path +
		"' is mounted noexec"; err == nil ||
		!strings.HasPrefix(err.Error(), want) {
		t.Errorf("%v, want %s", err, want)
	}
}

// Spawn errors explain why a log cannot be opened, and which system resource is exhausted.
func TestCausesOfSpawnErrors(t *testing.T) {
	dir := t.TempDir()
	os.WriteFile(filepath.Join(dir, "file"), nil, 0o600)
	for path, want := range map[string]string{
		"":         "EISDIR; '@DIR' is a directory",
		"/no/log":  "ENOENT; '@DIR/no/log' cannot be opened: '@DIR/no' does not exist",
		"/file/x":  "ENOTDIR; '@DIR/file/x' cannot be opened: '@DIR/file' is not a directory",
		"/link/x":  "ENOENT; '@DIR/link/x' cannot be opened: '@DIR/link' is a link to 'nowhere', which does not exist",
		"/proc/no": "",
	} {
		os.Symlink("nowhere", filepath.Join(dir, "link"))
		if want == "" {
			continue
		}
		b := newBench(t, func(c *Config) { c.Spec.Stdout.File, c.Spec.StartRetries = dir+path, 0 }, "idle")
		var err error
		b.until("a launch fails before Start returns", func() bool {
			err = b.Start(t.Context())
			b.await(process.Fatal)
			return err != nil
		})
		want = "unknown error making dispatchers for 'p': " + strings.ReplaceAll(want, "@DIR", dir)
		spawn, ok := err.(*SpawnError)
		if !ok || !strings.HasPrefix(spawn.Text, want) || !strings.HasPrefix(spawn.Explain("x"), "x; ") ||
			b.Info().SpawnErr != spawn.Text {
			t.Errorf("%s: %v, want %s", path, err, want)
		}
	}
	for _, tt := range []struct {
		call string
		err  syscall.Errno
		want string
	}{
		{"fork", unix.EAGAIN, "Too many processes in process table to spawn 'p'; user "},
		{"fork", unix.ENOMEM, "unknown error during fork for 'p': ENOMEM; there is too little memory"},
		{"pipe", unix.EMFILE, "too many open files to spawn 'p'; the limit is "},
		{"pipe", unix.ENFILE, "unknown error making dispatchers for 'p': ENFILE; the whole system"},
	} {
		if got := spawnErrText("p", os.NewSyscallError(tt.call, tt.err)); !strings.HasPrefix(got, tt.want) {
			t.Errorf("%s, want %s", got, tt.want)
		}
	}
}
