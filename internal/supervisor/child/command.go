package child

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config/envfile"
	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/lib/textfile"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/shell"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// commandLine is a configured command with the extra arguments of one start.
type commandLine struct {
	text, extraArgs string
	// isStatic is true for the server of a static program, which has no text.
	isStatic bool
}

func (l commandLine) String() string {
	if l.extraArgs == "" {
		return l.text
	}
	return l.text + " " + l.extraArgs
}

// split returns the argument vector. A shell never interprets the extra arguments.
func (l commandLine) split(usesShell bool) ([]string, error) {
	if !usesShell || strings.TrimSpace(l.text) == "" {
		return process.SplitCommand(l.String())
	}
	extra, err := process.SplitCommand(l.extraArgs)
	if err != nil {
		return nil, err
	}
	return shell.Args(l.text, extra)
}

// commandLine returns the command line for the next start of the process.
func (a *Actor) commandLine() commandLine { return a.commandLineOf(a.machine.Spec()) }

func (a *Actor) commandLineOf(spec *process.Spec) commandLine {
	return commandLine{text: spec.Command, extraArgs: a.machine.Info().ExtraArgs, isStatic: spec.IsStatic()}
}

// buildAuxiliaryCommand builds a hook or check command. The command gets the environment of the process plus
// the variables in extraEnv. The method may be called from a background goroutine.
func (a *Actor) buildAuxiliaryCommand(
	ctx context.Context, spec *process.Spec, run *sandbox.Run, line string, extraEnv ...string,
) (Command, error) {
	cmd, err := a.buildCommand(spec, commandLine{text: line})
	if err == nil {
		ignore := func(string) {} // Only a start logs warnings, because checks would repeat them every few seconds.
		err = a.cfg.completeCommand(ctx, &cmd, spec, run, ignore, ignore, extraEnv...)
	}
	return cmd, err
}

// buildCommand parses a command line and looks up its executable, but does not set the environment. The error
// is a *CommandError. The method may be called from a background goroutine.
func (a *Actor) buildCommand(spec *process.Spec, line commandLine) (Command, error) {
	file, args, err := a.resolveCommandLine(spec, line)
	if err != nil {
		return Command{}, err
	}
	return Command{
		Path:        file,
		Args:        args,
		Dir:         spec.Directory,
		UID:         spec.UID,
		Umask:       spec.Umask,
		Limits:      spec.Limits,
		Resources:   spec.Resources,
		MergeStderr: spec.RedirectStderr,
		Discard:     a.discardedStreams(spec),
	}, nil
}

// resolveCommandLine returns the executable and the argument vector of a command line.
func (a *Actor) resolveCommandLine(spec *process.Spec, line commandLine) (file string, args []string, err error) {
	if line.isStatic {
		return Self(), staticServerArgs(spec), nil
	}
	args, err = line.split(spec.Shell)
	if err != nil {
		return "", nil, &CommandError{
			Kind: ErrBadCommand,
			Text: fmt.Sprintf("can't parse command %s: %v", ini.Repr(secret.RedactCommand(line.String())), err),
		}
	}
	if len(args) == 0 {
		return "", nil, &CommandError{Kind: ErrBadCommand, Text: "command is empty"}
	}
	file, err = a.cfg.Spawner.Lookup(resolveInApp(spec, args[0], searchPath(a.cfg.Env, spec.Environment)))
	return file, args, err
}

// searchPath returns the directories in PATH. The program's own PATH takes precedence over the daemon's.
func searchPath(env []string, own []process.EnvVar) []string {
	path := process.DefaultPath
	for _, v := range env {
		if value, ok := strings.CutPrefix(v, "PATH="); ok && value != "" {
			path = value
		}
	}
	for _, v := range own {
		if v.Name == "PATH" {
			path = v.Value.Reveal()
		}
	}
	return strings.Split(path, ":")
}

// completeCommand sets the sandbox and the environment of cmd. The variables come from these sources, and later
// ones override earlier ones: the daemon, Supervisor's SUPERVISOR_* variables, env_files, the program's
// environment option, secret_env, the cluster's secrets, Config.Inject, and extraEnv. With Spec.EnvFilesOverride,
// env_files override the environment option. waitFor is called with the name of each file before it is read. warn
// receives the warnings about env_files and HOME.
func (s *Shared) completeCommand(
	ctx context.Context, cmd *Command, spec *process.Spec, run *sandbox.Run, waitFor, warn func(string),
	extraEnv ...string,
) error {
	files, secrets, err := readEnvFiles(ctx, spec, waitFor, func(message string) {
		warn("env_files of '" + spec.Name + "': " + message)
	})
	if err != nil {
		return err
	}
	waitFor("the cluster's store of secrets")
	appSecrets, err := s.appSecrets(ctx, spec, cmd.isInSet)
	if err != nil {
		return err
	}
	waitFor("command")
	for _, v := range appSecrets {
		secrets = append(secrets, v.Name+"="+v.Value.Reveal())
		cmd.appSecrets = append(cmd.appSecrets, v.Value)
	}
	if run != nil {
		waitFor("its folders")
	}
	box, folders, err := run.Prepare()
	if err != nil {
		return err
	}
	for _, variable := range extraEnv {
		if path, ok := strings.CutPrefix(variable, leaseVariable); ok {
			box = box.WithReadable(filepath.Dir(path))
		}
	}
	if s.Inject != nil {
		extraEnv = append(s.Inject(spec.Namespec()), extraEnv...)
	}
	cmd.Box = box
	inherited := s.Env
	system, isReal := s.Spawner.(*System)
	if isReal {
		inherited = system.inheritedBy(spec.App, inherited)
	}
	cmd.Env = buildEnvironment(inherited, spec, append(files, folders...), append(secrets, extraEnv...))
	cmd.app = spec.App.Name
	cmd.ownsPipes = spec.IsInApp()
	if !isReal || !spec.IsInApp() {
		return nil
	}
	own := buildEnvironment(nil, spec, files, secrets)
	cmd.provideUserName(slices.Concat(own, extraEnv))
	if !slices.ContainsFunc(own, isHomeVariable) {
		waitFor("HOME")
		if err := cmd.provideHome(spec.App, spec.Protection.Protect); err != nil {
			warn("'" + spec.Name + "' " + err.Error())
		}
	}
	return nil
}

func buildEnvironment(base []string, spec *process.Spec, files, extraEnv []string) []string {
	env := make([]string, len(base), len(base)+len(spec.Environment)+4)
	copy(env, base)
	set := func(variable string) {
		name, _, _ := strings.Cut(variable, "=")
		for i, v := range env {
			if len(v) > len(name) && v[len(name)] == '=' && v[:len(name)] == name {
				env[i] = variable
				return
			}
		}
		env = append(env, variable)
	}
	set("SUPERVISOR_ENABLED=1")
	if spec.ServerURL != "" {
		set("SUPERVISOR_SERVER_URL=" + spec.ServerURL)
	}
	set("SUPERVISOR_PROCESS_NAME=" + spec.Name)
	set("SUPERVISOR_GROUP_NAME=" + spec.Group)
	if spec.EnvFilesOverride {
		files, extraEnv = nil, slices.Concat(files, extraEnv)
	}
	for _, v := range files {
		set(v)
	}
	for _, v := range spec.Environment {
		set(v.Name + "=" + v.Value.Reveal())
	}
	for _, v := range extraEnv {
		set(v)
	}
	return env
}

// lookup finds the executable of a command as Supervisor does: the first entry of that name in path is used,
// even if it is not executable.
func lookup(program string, path []string) (string, error) {
	if strings.Contains(program, "/") {
		path = []string{""}
	}
	file, err := program, fs.ErrNotExist
	var info fs.FileInfo
	for _, dir := range path {
		file = program
		// An empty PATH entry stands for the current directory.
		if dir != "" {
			file = strings.TrimSuffix(dir, "/") + "/" + program
		}
		info, err = os.Stat(file)
		if err == nil {
			break
		}
	}
	switch {
	case err != nil:
		return "", notFoundError(program, err)
	case info.IsDir():
		return "", &CommandError{
			Kind: ErrNotExecutable,
			Text: fmt.Sprintf("command at %s is a directory", ini.Repr(file)),
		}
	case info.Mode()&0o111 == 0:
		return "", &CommandError{
			Kind: ErrNotExecutable,
			Text: fmt.Sprintf("command at %s is not executable", ini.Repr(file)),
		}
	case unix.Access(file, unix.X_OK) != nil:
		return "", &CommandError{
			Kind: ErrNotExecutable,
			Text: appendCause("no permission to run command "+ini.Repr(file), explainProgramFile(file, unix.EACCES, 0)),
		}
	}
	return file, nil
}

// notFoundError explains why a program is missing. A check URL without its scheme is treated as a program name,
// so the error redacts credentials.
func notFoundError(program string, err error) error {
	shown, cause := secret.RedactCommand(program), ""
	switch {
	case shown == program:
		cause = explainMissingCommand(program, err)
	case secret.RedactURLs(program) != program:
		cause = "if it is an address, begin it with its scheme, such as http://"
	}
	return &CommandError{Kind: ErrNotFound, Text: appendCause("can't find command "+ini.Repr(shown), cause)}
}

// credentialFor returns the credential for a child that runs as uid, or nil if the child keeps the daemon's
// user. It includes the user's primary and supplementary groups. The error texts are those of Supervisor.
func credentialFor(uid int) (*syscall.Credential, error) {
	if uid < 0 || uid == os.Getuid() {
		return nil, nil
	}
	if os.Getuid() != 0 {
		//nolint:staticcheck // Supervisor's message starts with a capital letter.
		return nil, errors.New("Can't drop privilege as nonroot user")
	}
	groups, err := ini.GroupsOf(uid)
	if err != nil {
		//nolint:staticcheck // Supervisor's message starts with a capital letter.
		return nil, fmt.Errorf("Could not set groups of effective user: %w", err)
	}
	c := &syscall.Credential{Uid: uint32(uid), Gid: uint32(groups[0])}
	for _, gid := range groups {
		c.Groups = append(c.Groups, uint32(gid))
	}
	return c, nil
}

// readEnvFiles reads the variables of env_files and secret_env. It calls warn once for each file that has lines
// it cannot parse.
func readEnvFiles(
	ctx context.Context, spec *process.Spec, waitFor, warn func(string),
) (files, secrets []string, err error) {
	for _, f := range spec.EnvFiles {
		waitFor("env_files: " + secret.RedactIndented(f.Path))
		text, err := readVariables(ctx, spec.App, f.Path)
		if errors.Is(err, fs.ErrNotExist) && f.Optional {
			continue
		}
		if err == nil {
			text, err = textfile.Decode(secret.RedactIndented(f.Path), text)
		}
		if err != nil {
			return nil, nil, fmt.Errorf("env_files: %w", redactError(err))
		}
		variables, warnings := envfile.Parse(text)
		for _, v := range variables {
			files = append(files, v.Name+"="+v.Value)
		}
		for _, message := range envfile.Describe(secret.RedactIndented(f.Path), warnings, 1) {
			warn(message)
		}
	}
	for _, s := range spec.Secrets {
		waitFor("secret_env: " + secret.RedactIndented(s.Path))
		value, err := readVariables(ctx, spec.App, s.Path)
		if err != nil {
			return nil, nil, fmt.Errorf("secret_env: %w", redactError(err))
		}
		// The file is not decoded, because it may be a key, which must reach the program byte for byte.
		path := secret.RedactIndented(s.Path)
		if strings.Contains(value, "\x00") {
			return nil, nil, fmt.Errorf("secret_env: %s has a zero byte, which no variable can have: "+
				"save text as UTF-8, and encode binary data in base64", path)
		}
		if strings.HasPrefix(value, "\ufeff") {
			warn(path + " begins with a byte-order mark, which is a part of the secret: save the file without one")
		}
		secrets = append(secrets, s.Name+"="+strings.TrimSuffix(strings.TrimSuffix(value, "\n"), "\r"))
	}
	return files, secrets, nil
}

func readVariables(ctx context.Context, app process.App, path string) (string, error) {
	f, err := openReadable(ctx, app, path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	// Cancelling ctx interrupts a read from a FIFO. Regular files ignore the deadline.
	defer context.AfterFunc(ctx, func() { _ = f.SetReadDeadline(time.Unix(1, 0)) })()
	text, err := io.ReadAll(io.LimitReader(f, envfile.MaxSize+1))
	switch {
	case err != nil:
		return "", err
	case len(text) > envfile.MaxSize:
		return "", fmt.Errorf("%s has more than %d bytes", path, envfile.MaxSize)
	}
	return string(text), nil
}

// openReadable opens a file and, for a FIFO, waits until it is readable or ctx ends. The open call itself does
// not block, because a blocked open would outlive a cancelled start and steal the data meant for the next
// start.
func openReadable(ctx context.Context, app process.App, path string) (*os.File, error) {
	f, err := openForApp(app, path)
	if err != nil {
		return nil, err
	}
	if info, err := f.Stat(); err != nil || info.Mode()&fs.ModeNamedPipe == 0 {
		return f, nil
	}
	defer context.AfterFunc(ctx, func() { _ = f.SetReadDeadline(time.Unix(1, 0)) })()
	conn, err := f.SyscallConn()
	if err == nil {
		err = conn.Read(func(fd uintptr) bool {
			n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
			return n != 0 || err != nil && !errors.Is(err, unix.EINTR)
		})
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}
