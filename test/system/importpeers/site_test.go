package importpeers

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// systemPath is the PATH that systemd gives the daemon.
const systemPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// A site is a host with the probe, on which first the old manager runs and then the daemon.
type site struct {
	*daemontest.Host

	// user runs the old manager. If the test runs as root, it is nobody, so that a lost user shows as a difference.
	user *user.User
}

// findPeer returns the path of an old manager's command, or skips the test.
func findPeer(t *testing.T, name, howToInstall string) string {
	t.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		t.Skipf("needs %s: %s", name, howToInstall)
	}
	return path
}

func newSite(t *testing.T) *site {
	t.Helper()
	s := &site{Host: daemontest.NewHost(t), user: must(user.Current())}
	t.Cleanup(s.KillAll)
	if os.Getuid() == 0 {
		s.user = must(user.Lookup("nobody"))
	}
	s.check(os.Chmod(s.Dir, 0o755))
	s.check(os.Mkdir(s.Path(reportFolder), 0o777))
	s.check(os.Chmod(s.Path(reportFolder), 0o777))
	// Other users cannot reach the test binary in the folder of go test.
	s.check(os.WriteFile(s.Path("probe"), must(os.ReadFile(must(os.Executable()))), 0o755))
	buildtest.Programs(t, s.Dir, "supvisors")
	s.Binary = s.Path("supvisors")
	return s
}

func (s *site) check(err error) {
	s.T.Helper()
	if err != nil {
		s.T.Fatal(err)
	}
}

// writeFiles creates a folder of the site's user with executable files. In their text, @DIR@ stands for the site's
// directory, and @SERVER@ and @JOB@ for the command that runs the probe in that role.
func (s *site) writeFiles(folder string, files map[string]string) {
	s.T.Helper()
	probe := s.Path("probe")
	expand := strings.NewReplacer("@DIR@", s.Dir, "@SERVER@", probe+" play server", "@JOB@", probe+" play job")
	for name, text := range files {
		path := filepath.Join(s.Path(folder), name)
		s.check(os.MkdirAll(filepath.Dir(path), 0o755))
		s.check(os.WriteFile(path, []byte(expand.Replace(text)), 0o755))
	}
	s.check(filepath.WalkDir(s.Path(folder), func(path string, _ fs.DirEntry, err error) error {
		if err != nil || os.Getuid() != 0 {
			return err
		}
		return os.Chown(path, must(strconv.Atoi(s.user.Uid)), must(strconv.Atoi(s.user.Gid)))
	}))
}

// userCommand returns a command that the site's user runs in a folder of the site, with the variables of a login.
func (s *site) userCommand(folder, path string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(s.T.Context(), path, args...)
	cmd.Dir = s.Path(folder)
	cmd.Env = []string{
		s.Tag, "PATH=" + systemPath, "PWD=" + cmd.Dir,
		"HOME=" + s.user.HomeDir, "USER=" + s.user.Username, "LOGNAME=" + s.user.Username,
	}
	if os.Getuid() == 0 {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{
			Uid: uint32(must(strconv.Atoi(s.user.Uid))),
			Gid: uint32(must(strconv.Atoi(s.user.Gid))),
		}}
	}
	return cmd
}

// collect waits until count probes have reported, and then ends all processes of the site. It removes the reports, so
// that the next manager begins without any.
func (s *site) collect(count int) []observation {
	s.T.Helper()
	reports := func() []string { return must(filepath.Glob(filepath.Join(s.Path(reportFolder), "*.json"))) }
	s.Until(fmt.Sprintf("%d probes have reported", count), func() bool { return len(reports()) >= count })
	s.KillAll()
	var all []observation
	for _, path := range reports() {
		var seen observation
		s.check(json.Unmarshal(must(os.ReadFile(path)), &seen))
		s.check(os.Remove(path))
		all = append(all, seen)
	}
	return all
}

// startImported imports files of the site, and starts a daemon with the result and the environment of a system service.
// It returns when the daemon accepts requests.
func (s *site) startImported(paths ...string) {
	s.T.Helper()
	s.Env = []string{"PATH=" + systemPath, "SUDO_UID="}
	imported := s.Run(append([]string{"import"}, paths...)...)
	if imported.Code > 1 {
		s.T.Fatalf("import: exit status %d\n%s", imported.Code, imported.Stderr)
	}
	s.T.Logf("the import printed:\n%s", imported.Stdout)
	s.check(os.WriteFile(s.Path("conf"), []byte(s.Expand(daemontest.BaseConfig)+imported.Stdout), 0o600))
	daemon := s.Command(s.T.Context(), "-n", "-c", s.Path("conf"))
	daemon.Env = []string{s.Tag, "PATH=" + systemPath}
	s.Launch(daemon)
	s.Until("the daemon accepts requests", func() bool { return s.Call(nil, "supervisor.getState") == nil })
}
