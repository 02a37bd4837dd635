// Package container tests the example's image without a container engine. The image runs in new namespaces,
// with a read-only root that holds only /dev and the files that the Containerfile copies.
package container

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

const timeout = 60 * time.Second

// TestMain lets the test binary act as a container engine when it is run as "engine ROOT UID:GID ENTRYPOINT…".
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "engine" {
		fmt.Fprintln(os.Stderr, "engine:", enterContainer(os.Args[2], os.Args[3], os.Args[4:]))
		os.Exit(125)
	}
	os.Exit(m.Run())
}

// enterContainer changes the root directory and executes the entrypoint. The process must already be in new
// namespaces.
func enterContainer(root, user string, entrypoint []string) error {
	dev := filepath.Join(root, "dev")
	err := errors.Join(
		unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""),
		unix.Mount(root, root, "", unix.MS_BIND, ""),
		unix.Mount("tmpfs", dev, "tmpfs", 0, "mode=755"),
		os.WriteFile(dev+"/null", nil, 0o666),
		unix.Mount("/dev/null", dev+"/null", "", unix.MS_BIND, ""),
		os.Mkdir(dev+"/shm", 0o700),
		os.Chmod(dev+"/shm", 0o777|os.ModeSticky),
		unix.Mount("", root, "", unix.MS_REMOUNT|unix.MS_BIND|unix.MS_RDONLY, ""),
		bringLoopbackUp(),
		unix.Chroot(root), os.Chdir("/"))
	if err != nil {
		return err
	}
	uid, gid, _ := strings.Cut(user, ":")
	u, err1 := strconv.Atoi(uid)
	g, err2 := strconv.Atoi(gid)
	if err := errors.Join(err1, err2, syscall.Setgroups(nil), syscall.Setgid(g), syscall.Setuid(u)); err != nil {
		return err
	}
	return syscall.Exec(entrypoint[0], entrypoint,
		[]string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"})
}

func bringLoopbackUp() error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	lo, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	lo.SetUint16(unix.IFF_UP)
	return unix.IoctlIfreq(fd, unix.SIOCSIFFLAGS, lo)
}

// buildImage performs the COPY steps of a Containerfile's last stage, and returns its user and entrypoint.
func buildImage(t *testing.T, recipe, root string) (user string, entrypoint []string) {
	t.Helper()
	text, err := os.ReadFile(recipe)
	if err != nil {
		t.Fatal(err)
	}
	_, last, found := strings.Cut(string(text), "FROM scratch\n")
	if !found {
		t.Fatal("no image from scratch")
	}
	for line := range strings.Lines(last) {
		word, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch word {
		case "COPY":
			files := strings.Fields(strings.ReplaceAll(strings.TrimPrefix(rest, "--from=build "), "/src/", ""))
			to := filepath.Join(root, files[len(files)-1])
			if err := os.MkdirAll(to, 0o755); err != nil {
				t.Fatal(err)
			}
			for _, file := range files[:len(files)-1] {
				if name, built := strings.CutPrefix(file, "bin/"); built {
					buildtest.Programs(t, to, strings.Replace(name, "shop", "examples/shop", 1))
				} else if out, err := exec.Command("cp", filepath.Join("../../../..", file),
					to).CombinedOutput(); err != nil {
					t.Fatalf("%v: %s", err, out)
				}
			}
		case "USER":
			user = rest
		case "ENTRYPOINT":
			if err := json.Unmarshal([]byte(rest), &entrypoint); err != nil {
				t.Fatal(err)
			}
		}
	}
	return user, entrypoint
}

func TestImage(t *testing.T) {
	root := t.TempDir()
	if err := errors.Join(os.Chmod(root, 0o755), os.Mkdir(root+"/dev", 0o755)); err != nil {
		t.Fatal(err)
	}
	spaces := &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWNS | syscall.CLONE_NEWNET,
		Pdeathsig:  syscall.SIGKILL,
	}
	probe := exec.Command("/bin/true")
	probe.SysProcAttr = spaces
	if err := probe.Run(); errors.Is(err, syscall.EPERM) {
		t.Skip("needs root")
	} else if err != nil {
		t.Fatal(err)
	}
	user, entrypoint := buildImage(t, "../../../../examples/container/Containerfile", root)
	cmd := exec.Command(os.Args[0], append([]string{"engine", root, user}, entrypoint...)...)
	cmd.SysProcAttr = spaces
	output := filepath.Join(t.TempDir(), "output")
	out, err := os.Create(output)
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	cmd.Stdout, cmd.Stderr = out, out
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	defer cmd.Process.Kill()

	says := func(pattern string) {
		t.Helper()
		wait.UntilNoProblem(t, timeout, "it says "+pattern, func() string {
			text, err := os.ReadFile(output)
			if err != nil {
				t.Fatal(err)
			}
			if regexp.MustCompile("(?m)" + pattern).Match(text) {
				return ""
			}
			select {
			case err := <-ended:
				t.Fatalf("it ended with %v before it said %s:\n%s", err, pattern, text)
			default:
			}
			return "its output is:\n" + string(text)
		})
	}
	for _, pattern := range []string{"INFO supervisord started with pid 1$", `^db \| 0 orders, 0 done$`,
		`^loader \| 200 orders loaded$`, `^worker:1 \| order \d+ done true$`,
		`^web \| listening on :8080$`, "INFO success: web entered RUNNING state"} {
		says(pattern)
	}
	status := exec.Command("nsenter", "-t", strconv.Itoa(cmd.Process.Pid), "-m", "-p", "-r", "/supervisorctl", "status",
		"web")
	status.Env = buildtest.WithoutLogins(os.Environ())
	if text, err := status.CombinedOutput(); err != nil || !bytes.Contains(text, []byte("RUNNING")) {
		t.Errorf("supervisorctl in the container: %v: %s", err, text)
	}
	cmd.Process.Signal(syscall.SIGTERM)
	select {
	case err := <-ended:
		if err != nil {
			t.Errorf("after SIGTERM: %v", err)
		}
	case <-time.After(timeout):
		t.Error("does not end")
	}
}
