package story

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/buildtest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
	"github.com/supvisors/supvisors/internal/testutil/ptytest"
	"github.com/supvisors/supvisors/internal/testutil/tagtest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// defaultTimeout bounds each wait. It is generous, so that tests pass on a busy machine.
const defaultTimeout = 4 * time.Minute

// Story is one run of a README, in a temporary directory and on free ports.
type Story struct {
	t          *testing.T
	root       string            // root is the temporary directory that stands in for the repository root.
	exampleDir string            // exampleDir is the directory of the example, relative to root.
	tag        string            // tag is an environment variable that marks all processes of this story.
	ports      map[string]string // ports maps each port in the README to the free port that replaces it.
	sections   []section
	// shellPrelude runs before each step. It repeats the assignments of earlier steps, since each step gets a
	// new shell.
	shellPrelude string
	// credential is the user that runs the commands, or nil for the current user.
	credential *syscall.Credential
	// isForScripts is true if the page shows the output that a script reads, instead of a terminal's screen.
	isForScripts bool
}

// assignments matches lines that only set shell variables, define a function or change the directory.
var assignments = regexp.MustCompile(`(?m)^(?:[A-Z]\w*=(?:"[^"]*"|\$\([^)]*\)|[^\s"])+ ?)+$|^\w+\(\) \{.*$|^cd \S+$`)

// portPattern matches the port numbers that the examples and the manual use.
var portPattern = regexp.MustCompile(`\b(61[1-9]\d\d|8510|9001|48484)\b`)

// Open copies an example to a temporary directory, and builds the binaries that it needs. The path dir is relative
// to the root of the repository, and the test must be four levels below that root. A process that outlives the
// test fails the test and is killed. If the test fails, the logs are printed.
func Open(t *testing.T, dir string) *Story {
	t.Helper()
	texts, err := readExampleFiles(os.DirFS(filepath.Join("../../../..", dir)))
	if err != nil {
		t.Fatal(err)
	}
	return open(t, dir, texts, "README.md", "examples/plant")
}

// OpenPage is like Open for a page of the manual. Its commands run in a directory that has only the page and
// the binaries.
func OpenPage(t *testing.T, path string) *Story {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return open(t, ".", map[string]string{filepath.Base(path): string(text)}, filepath.Base(path))
}

// endDemo is a shell wrapper for make. It stops "make demo" once the demo has printed its instructions, by
// sending a signal that make forwards. Other targets get a dry run, because "make test" would run this test again.
const endDemo = `make() {
	[ "$1" = demo ] || { command make -n "$@"; return; }
	command make "$@" > demo.out & demo=$!
	until grep 'Ctrl-C ends' demo.out; do kill -0 $demo || { cat demo.out; return 1; }; sleep 0.1; done
	kill $demo; wait $demo || true
}
`

// OpenClone prepares to run the repository's README as a new user would, in a fresh clone of the current
// working tree.
func OpenClone(t *testing.T) *Story {
	t.Helper()
	text, err := os.ReadFile("../../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	s := prepare(t, ".", map[string]string{"README.md": string(text)}, "README.md")
	upstream := filepath.Join(t.TempDir(), "upstream")
	publish := exec.Command("/bin/sh", "-ec", `git init -q "$0"; export GIT_DIR="$0/.git" GIT_WORK_TREE="$PWD"
git -c core.compression=0 add -A; git -c user.name=test -c user.email=test@localhost commit -q -m test
unset GIT_DIR GIT_WORK_TREE; git clone -q "$0" "$1"`, upstream, s.Path("clone"))
	publish.Dir = "../../.."
	if out, err := publish.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	s.shellPrelude = "cd clone\nunset MAKEFLAGS\n" + endDemo
	return s
}

func open(t *testing.T, exampleDir string, texts map[string]string, readme string, programs ...string) *Story {
	t.Helper()
	s := prepare(t, exampleDir, texts, readme)
	s.sections = slices.DeleteFunc(s.sections, func(s section) bool {
		return s.title == "Build" || s.title == "Install"
	})
	buildtest.Programs(t, filepath.Join(s.root, "bin"), append(programs, "supvisors", "supervisorctl")...)
	return s
}

func prepare(t *testing.T, exampleDir string, texts map[string]string, readme string) *Story {
	t.Helper()
	s := &Story{t: t, root: t.TempDir(), exampleDir: exampleDir, tag: tagtest.New(t), ports: map[string]string{}}
	if err := s.writeFiles(texts); err != nil {
		t.Fatal(err)
	}
	var err error
	s.sections, err = parse(s.Read(readme))
	if err != nil {
		t.Fatalf("%s: %v", readme, err)
	}
	t.Cleanup(s.showLogs)
	// The shutdown command returns before the daemon has ended. Package tagtest reports what is left after this wait.
	t.Cleanup(func() { wait.Poll(defaultTimeout, func() bool { return t.Failed() || t.Skipped() || s.AllExited() }) })
	return s
}

// UseHome makes the commands keep their logins in a folder that several stories may share.
func (s *Story) UseHome(dir string) { s.shellPrelude += "export XDG_CONFIG_HOME='" + dir + "'\n" }

// ForScripts plays the page without a terminal, because it shows the output that scripts read.
func (s *Story) ForScripts() { s.isForScripts = true }

// targetNotice matches the line that the client adds for a reader who also has a login. The pages do not show it.
var targetNotice = regexp.MustCompile(`(?m)^acting on the daemon of \./.*\n`)

// NotRoot runs the story as a user other than root, for programs that refuse to run as root.
func (s *Story) NotRoot(t *testing.T) {
	t.Helper()
	if os.Getuid() != 0 {
		return
	}
	const nobody = 65534
	s.credential = &syscall.Credential{Uid: nobody, Gid: nobody}
	err := filepath.WalkDir(s.root, func(path string, _ os.DirEntry, err error) error {
		return errors.Join(err, os.Lchown(path, nobody, nobody))
	})
	if err = errors.Join(err, os.Chmod(filepath.Dir(s.root), 0o755)); err != nil {
		t.Fatal(err)
	}
}

// readExampleFiles returns the contents of the example's files, by path.
func readExampleFiles(example fs.FS) (map[string]string, error) {
	texts := map[string]string{}
	err := fs.WalkDir(example, ".", func(path string, entry os.DirEntry, err error) error {
		// Files below run/ are left over from running the example by hand.
		if err != nil || entry.IsDir() || filepath.Ext(path) == ".go" || strings.HasPrefix(path, "run/") {
			return err
		}
		data, err := fs.ReadFile(example, path)
		texts[path] = string(data)
		return err
	})
	return texts, err
}

// writeFiles writes the example's files to the temporary directory, and replaces their ports with free ones.
func (s *Story) writeFiles(texts map[string]string) error {
	used := map[string]bool{}
	for _, text := range texts {
		for _, port := range portPattern.FindAllString(text, -1) {
			used[port] = true
		}
	}
	// The replacement ports keep the order of the originals, so that sorted output still matches the README.
	free := porttest.Free(s.t, len(used))
	for i, port := range slices.Sorted(maps.Keys(used)) {
		s.ports[port] = free[i]
	}
	err := os.MkdirAll(s.Path("run"), 0o755)
	for path, text := range texts {
		text = portPattern.ReplaceAllStringFunc(text, s.Port)
		mode := os.FileMode(0o644)
		if strings.HasPrefix(text, "#!") {
			mode = 0o755
		}
		err = errors.Join(err, os.MkdirAll(filepath.Dir(s.Path(path)), 0o755),
			os.WriteFile(s.Path(path), []byte(text), mode))
	}
	return err
}

// Path returns the absolute path of a file of the example.
func (s *Story) Path(path string) string { return filepath.Join(s.root, s.exampleDir, path) }

// Read returns the contents of a file of the example, or "" if the file does not exist.
func (s *Story) Read(path string) string {
	data, _ := os.ReadFile(s.Path(path))
	return string(data)
}

// Port returns the actual port that replaces a port of the README.
func (s *Story) Port(port string) string { return s.ports[port] }

// Play runs the next section of the README, which must have the given title. A failed step ends the test.
func (s *Story) Play(t *testing.T, title string) {
	t.Helper()
	if len(s.sections) == 0 || s.sections[0].title != title {
		t.Fatalf("%q is not the next section of the README", title)
	}
	steps := s.sections[0].steps
	s.sections = s.sections[1:]
	for _, step := range steps {
		if !t.Run(title, func(t *testing.T) { s.runStep(t, step) }) {
			t.FailNow()
		}
	}
}

// End checks that all sections of the README were run, and that no process is left.
func (s *Story) End(t *testing.T) {
	t.Helper()
	for _, section := range s.sections {
		t.Errorf("the section %q of the README is not played", section.title)
	}
	s.Await(t, "all processes have ended", s.AllExited)
}

// AllExited reports whether all processes of the story have exited.
func (s *Story) AllExited() bool { return len(tagtest.Find(s.tag)) == 0 }

// runStep runs the commands of one step and checks their output.
func (s *Story) runStep(t *testing.T, step step) {
	if strings.Contains(step.commands, "python3") && !HasPython() {
		t.Skip("needs python3: sudo apt-get install python3")
	}
	commands := step.commands
	if step.wantOutput == "" {
		// With no expected output, only the exit status can reveal a failed command.
		commands = "set -e\n" + commands
	}
	var got string
	try := func() bool {
		out, err := s.runAsReader(t, commands)
		got = fmt.Sprintf("%s[%v]", out, err)
		if step.wantOutput == "" {
			return err == nil
		}
		return OutputMatches(step.wantOutput, targetNotice.ReplaceAllString(out, ""))
	}
	var timeout time.Duration // A step that changes something runs only once.
	if step.isReadOnly {
		timeout = defaultTimeout
	}
	if !wait.Poll(timeout, try) {
		t.Fatalf("%s\nprints\n%s\nwanted\n%s", step.commands, got, step.wantOutput)
	}
	for _, line := range assignments.FindAllString(step.commands, -1) {
		s.shellPrelude += line + "\n"
	}
	s.checkConfigs(t, step.commands)
}

// startCommandPattern matches the commands that start a node.
var startCommandPattern = regexp.MustCompile(`(?m)^((?:\w+=\S+ )*(?:bin/)?supvisors)( -c .*)?$`)

// checkConfigs runs "supvisors check" for each node that the commands start, and fails the test on any finding.
//
// There are two exceptions, because the nodes share their rules, and a rule may match no program on a given
// node. A cluster node reports this as a note, so all "note:" lines are allowed. A standalone node reports it
// as a warning, so "warning:" lines that end with the word "here" are allowed too.
func (s *Story) checkConfigs(t *testing.T, commands string) {
	t.Helper()
	for _, node := range startCommandPattern.FindAllStringSubmatch(commands, -1) {
		// The exit status is ignored, because the output is checked line by line.
		out, _ := s.Run(node[1] + " check" + cmp.Or(node[2], " -c supervisord.conf"))
		for line := range strings.Lines(out) {
			if !strings.HasPrefix(line, "note: ") &&
				!(strings.HasPrefix(line, "warning: ") && strings.HasSuffix(line, " here\n")) {
				t.Errorf("%s check%s: %s", node[1], node[2], line)
			}
		}
	}
}

// HasPython reports whether Python is installed. Steps that need it are skipped otherwise.
func HasPython() bool {
	_, err := os.Stat("/usr/bin/python3")
	return err == nil
}

// commandTimeout bounds one run of commands. The first build can take minutes.
const commandTimeout = 2 * defaultTimeout

// runAsReader runs shell commands as the reader of the page does, and returns what the reader sees.
func (s *Story) runAsReader(t *testing.T, commands string) (string, error) {
	if s.isForScripts {
		return s.Run(commands)
	}
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	return ptytest.Run(t, s.shell(ctx, commands))
}

// Run runs shell commands in the story's directory, without a terminal, and returns their combined output.
func (s *Story) Run(commands string) (string, error) {
	// The output goes to a file. With a pipe, cmd.Run would block for as long as a daemon keeps it open.
	out, err := os.CreateTemp(s.root, "out")
	if err != nil {
		return "", err
	}
	defer os.Remove(out.Name())
	defer out.Close()
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	cmd := s.shell(ctx, commands)
	cmd.Stdout = out
	cmd.Stderr = out
	failure := cmd.Run()
	text, err := os.ReadFile(out.Name())
	if err != nil {
		return "", err
	}
	return string(text), failure
}

// shell returns a shell that runs commands in the story's directory.
func (s *Story) shell(ctx context.Context, commands string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", s.shellPrelude+commands)
	cmd.Dir = s.root
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: s.credential}
	cmd.Env = append(os.Environ(), s.tag, "PATH="+filepath.Join(s.root, "bin")+":/usr/bin:"+os.Getenv("PATH"))
	cmd.Env = buildtest.WithoutLogins(cmd.Env)
	return cmd
}

// KillAll kills all processes of the story. It is for a page that leaves its daemons running.
func (s *Story) KillAll() { tagtest.Kill(s.t, s.tag, defaultTimeout) }

// KillWith kills the processes of the story that have the entry "NAME=value" in their environment.
func (s *Story) KillWith(t *testing.T, entry string) {
	t.Helper()
	s.Await(t, "the processes with "+entry+" have ended", func() bool {
		hasFound := false
		for pid, environment := range tagtest.Each(s.tag) {
			if slices.Contains(environment, entry) {
				hasFound = true
				_ = syscall.Kill(pid, syscall.SIGKILL) // The process may have ended meanwhile.
			}
		}
		return !hasFound
	})
}

// showLogs prints the daemons' logs if the test has failed.
func (s *Story) showLogs() {
	if !s.t.Failed() {
		return
	}
	logs, _ := filepath.Glob(s.Path("run/*.log"))
	for _, log := range logs {
		if text, _ := os.ReadFile(log); len(text) > 0 {
			s.t.Logf("%s:\n%s", filepath.Base(log), text)
		}
	}
}
