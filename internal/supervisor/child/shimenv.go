package child

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"
)

// ExecShim runs as root until it has switched to the program's user. The variables of the program could influence the
// Go runtime or the dynamic loader during that time, and may be secret, so such a shim reads them from a pipe.

// envPipeTimeout is how long a shim may take to read its variables.
const envPipeTimeout = time.Minute

// envPipe describes the pipe from which ExecShim reads the environment of the program. The pipe delivers Size bytes,
// in which each variable ends with a NUL byte.
type envPipe struct {
	FD   int `json:"fd"`
	Size int `json:"size"`
}

// sendEnvironment returns the read end of a pipe that delivers env, and the number of bytes. The caller closes it.
func sendEnvironment(env []string) (r *os.File, size int, err error) {
	var data []byte
	for _, variable := range env {
		data = append(append(data, variable...), 0)
	}
	r, w, err := os.Pipe()
	if err != nil {
		return nil, 0, err
	}
	go func() {
		defer w.Close()
		// After an error, the shim reports that its input is incomplete.
		_ = w.SetWriteDeadline(time.Now().Add(envPipeTimeout))
		_, _ = w.Write(data)
	}()
	return r, len(data), nil
}

// receive returns the environment of the program. If p is nil, that is the shim's own environment.
func (p *envPipe) receive() ([]string, error) {
	if p == nil {
		return os.Environ(), nil
	}
	r := os.NewFile(uintptr(p.FD), "environment")
	defer r.Close()
	data := make([]byte, p.Size)
	if _, err := io.ReadFull(r, data); err != nil {
		return nil, fmt.Errorf("couldn't read the environment: %w", err)
	}
	env := strings.Split(string(data), "\x00")
	return env[:len(env)-1], nil
}

// shimEnvironment returns the variables in env that a privileged shim may have: those of the daemon itself, and those
// by which the daemon recognizes its children. It also keeps a variable with a NUL byte, so that the start fails.
func shimEnvironment(env []string) []string {
	own := os.Environ()
	return slices.DeleteFunc(slices.Clone(env), func(variable string) bool {
		isMarker := strings.HasPrefix(variable, "SUPERVISOR_") || strings.HasPrefix(variable, "SUPVISORS_")
		return !isMarker && !slices.Contains(own, variable) && !strings.Contains(variable, "\x00")
	})
}
