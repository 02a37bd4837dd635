package child

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// Once describes a one-off command that is configured outside any program section.
type Once struct {
	Section, Option string
	// Line is the command line.
	Line string
	// Shell makes /bin/sh run Line.
	Shell bool
	// Env holds variables that are added to the daemon's environment.
	Env []string
	// Dir is the working directory and the base for a relative command path. "" means the daemon's directory.
	Dir string
	// User is the user to run as. "" means the daemon's user.
	User string
	// Stdin is the input of the command. If it is nil, the input is empty.
	Stdin *os.File
	// ExtraFile, if not nil, is a second input, which the command can open as ExtraFilePath.
	ExtraFile *os.File
	Limit     time.Duration
	// Grace is the time between SIGTERM and SIGKILL when the command is cancelled. If it is 0, only SIGKILL is
	// sent.
	Grace time.Duration
	// IsBackground makes the command yield the processor, the disk and memory to the programs.
	IsBackground bool
	// Output, if not nil, receives stdout and stderr as they arrive. It must not retain data.
	Output func(data []byte)
	// Secrets lists values to mask in the output and in the error, beside the passwords in the environment. If there
	// is anything to mask, Output receives whole lines.
	Secrets []secret.String

	// InApp sets app, and LendRights sets sandbox and isProtected.
	app         process.App
	sandbox     *sandbox.Run
	isProtected bool
}

// ExtraFilePath is the path of Once.ExtraFile in the command.
const ExtraFilePath = "/dev/fd/3"

// maxRetainedOutput is how many bytes at the end of the output RunOnce retains for its error message.
const maxRetainedOutput = 1024

var errUnparsableCommand = errors.New("the command is empty or cannot be parsed")

func timeoutError(limit time.Duration) error { return fmt.Errorf("timed out after %v", limit) }

// RunOnce runs a command to its end. An error says how it failed, with the last line of its output.
func (s *System) RunOnce(ctx context.Context, o Once) error {
	words, err := commandLine{text: o.Line}.split(o.Shell)
	if err != nil || len(words) == 0 {
		return errUnparsableCommand
	}
	if o.Dir != "" && strings.Contains(words[0], "/") && !filepath.IsAbs(words[0]) {
		words[0] = filepath.Join(o.Dir, words[0])
	}
	path, err := s.Lookup(words[0], filepath.SplitList(cmp.Or(os.Getenv("PATH"), process.DefaultPath)))
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, o.Limit)
	defer cancel()
	cmd := Command{
		Path:   path,
		Args:   words,
		Env:    s.inheritedBy(o.app, os.Environ()),
		Dir:    o.Dir,
		UID:    -1,
		Umask:  -1,
		Stdin:  o.Stdin,
		Record: CommandRecord(o.Section, o.Option),
	}
	if o.ExtraFile != nil { // Like systemd's OpenFile=, this passes a plain file by the protocol for sockets.
		cmd.Sockets = []Listen{{File: o.ExtraFile, Name: "input"}}
	}
	if err := o.completeCommand(&cmd); err != nil {
		return err
	}
	output := newOnceOutput(slices.Concat(o.Secrets, secret.FindPasswords(cmd.Env)), o.Output)
	if o.IsBackground {
		err = s.runInBackground(ctx, o.Section+":"+o.Option, cmd, o.Grace, output.write)
	} else {
		err = runToEnd(ctx, s, cmd, o.Grace, output.write)
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = timeoutError(o.Limit)
	}
	return output.finish(err)
}

// onceOutput masks the output of a one-off command, and retains its end for an error.
type onceOutput struct {
	*outputMasker
	end  []byte
	last tail
}

// newOnceOutput returns an output that passes its masked data to emit, which may be nil.
func newOnceOutput(secrets []secret.String, emit func(data []byte)) *onceOutput {
	o := &onceOutput{}
	o.outputMasker = newOutputMasker(secrets, func(data []byte) {
		if emit != nil {
			emit(data)
		}
		o.last.consume(Stdout, data)
		o.end = append(o.end, data...)
		o.end = slices.Delete(o.end, 0, max(0, len(o.end)-maxRetainedOutput))
	})
	return o
}

// Write implements io.Writer.
func (o *onceOutput) Write(data []byte) (int, error) {
	o.write(data)
	return len(data), nil
}

// finish emits the rest of the output. It returns err, which is the result of the command, with the last lines.
func (o *onceOutput) finish(err error) error {
	o.flush()
	end := bytes.TrimSpace(o.end)
	if err == nil || len(end) == 0 {
		return err
	}
	err = fmt.Errorf("%w: %s", err, bytes.ToValidUTF8(end[bytes.LastIndexByte(end, '\n')+1:], []byte("?")))
	return &OutputError{error: err, Output: o.last.lines()}
}

// completeCommand sets the user, the sandbox and the variables of cmd.
func (o Once) completeCommand(cmd *Command) error {
	box, folders, err := o.sandbox.Prepare()
	if err != nil {
		return err
	}
	cmd.Box = box.WithReadable(o.app.Folder)
	cmd.app = o.app.Name
	cmd.isOneOff = true
	cmd.ownsPipes = o.app.Name != ""
	needsHome := o.app.Name != "" && !slices.ContainsFunc(o.Env, isHomeVariable)
	o.Env = slices.Concat(folders, o.Env)
	if o.User != "" {
		cmd.UID, err = ini.UID(o.User)
		if err != nil {
			return err
		}
		// HOME must match the user, because tools such as pip and npm write to the home directory.
		if u, err := user.LookupId(strconv.Itoa(cmd.UID)); err == nil {
			o.Env = append([]string{"HOME=" + u.HomeDir, "USER=" + u.Username, "LOGNAME=" + u.Username}, o.Env...)
		}
	}
	for _, variable := range o.Env {
		name, _, _ := strings.Cut(variable, "=")
		cmd.Env = append(slices.DeleteFunc(cmd.Env, func(other string) bool {
			return strings.HasPrefix(other, name+"=")
		}), variable)
	}
	if o.app.Name != "" {
		cmd.provideUserName(o.Env)
	}
	if needsHome {
		// The command may not need a HOME, so it runs despite an error.
		if err := cmd.provideHome(o.app, o.isProtected); err != nil && o.Output != nil {
			o.Output([]byte("warning: " + err.Error() + "\n"))
		}
	}
	return nil
}
