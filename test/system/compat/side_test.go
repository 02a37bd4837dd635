package compat

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/porttest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// patience is how long a step may last.
const patience = time.Minute

// side is one of the two programs that play a scenario, in a directory of its own.
type side struct {
	host       *daemontest.Host
	dir        string
	daemonPath string
	shellPath  string
	port       string // a TCP port of its own, for "{port}"
	testdata   string
	forks      *net.UnixAddr // of the process that runs the programs, if they are in Python
	daemon     *program
	pids       map[string]string // by namespec, as the last wait saw it
	client     *http.Client
	transcript []string
}

// newSide returns a side in the subdirectory name of the host.
func newSide(host *daemontest.Host, name, daemonPath, shellPath string) *side {
	dir := host.Path(name)
	s := &side{
		host:       host,
		dir:        dir,
		port:       porttest.Free(host.T, 1)[0],
		daemonPath: daemonPath,
		shellPath:  shellPath,
		pids:       map[string]string{},
	}
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", filepath.Join(dir, "s.sock"))
	}
	s.client = &http.Client{Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true}, Timeout: patience}
	return s
}

// play runs the steps of sc and returns the transcript. A step that cannot be done ends it.
func play(sc *scenario, s *side) []string {
	defer s.end()
	if err := s.prepare(sc); err != nil {
		return append(s.transcript, broken+": "+err.Error())
	}
	for _, st := range sc.steps {
		s.transcript = append(s.transcript, "> "+st.line)
		words, sorted := st.words, st.words[0] == "sorted"
		if sorted {
			words = words[1:]
		}
		command, known := commands[words[0]]
		if !known {
			return append(s.transcript, broken+": no such command")
		}
		args := make([]string, len(words)-1)
		for i := range args {
			args[i] = s.expand(words[i+1])
		}
		if len(args) < command.args {
			return append(s.transcript, broken+": too few words")
		}
		text, err := command.run(s, args)
		lines := s.normal(text)
		if sorted {
			slices.Sort(lines)
		}
		s.transcript = append(s.transcript, lines...)
		if err != nil {
			return append(append(s.transcript, broken), s.normal(err.Error())...)
		}
	}
	return s.transcript
}

// prepare writes the files of sc.
func (s *side) prepare(sc *scenario) error {
	var err error
	if s.testdata, err = filepath.Abs("testdata"); err != nil {
		return err
	}
	if err := os.Mkdir(s.dir, 0o755); err != nil {
		return err
	}
	for name, text := range sc.files {
		path := filepath.Join(s.dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(s.expand(text)), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// expand replaces what the two sides have each for itself.
func (s *side) expand(text string) string {
	text = strings.ReplaceAll(text, "{base}\n", base)
	return strings.NewReplacer("{dir}", s.dir, "{port}", s.port, "{testdata}", s.testdata).Replace(text)
}

// end leaves no process behind.
func (s *side) end() {
	if s.daemon == nil {
		return
	}
	s.daemon.process.Signal(syscall.SIGTERM)
	select {
	case <-s.daemon.exited:
	case <-time.After(patience):
		s.daemon.process.Kill()
		<-s.daemon.exited
	}
}

// closed returns text with a newline at its end, if it has any.
func closed(text string) string {
	if text != "" && !strings.HasSuffix(text, "\n") {
		return text + "\\\n"
	}
	return text
}

// until asks ready until it says yes.
func until(what string, ready func() bool) error {
	if !wait.Poll(patience, ready) {
		return fmt.Errorf("%s: not within %v", what, patience)
	}
	return nil
}

// post sends one request to the unix socket.
func (s *side) post(path, kind string, body []byte) (*http.Response, []byte, error) {
	resp, err := s.client.Post("http://peer"+path, kind, bytes.NewReader(body))
	if err != nil {
		return nil, nil, err
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(resp.Body)
	return resp, data, err
}

// call calls a method with a JSON array of arguments.
func (s *side) call(method, args string) (reply, error) {
	body, err := encodeCall(method, args)
	if err != nil {
		return reply{}, err
	}
	resp, data, err := s.post("/RPC2", "text/xml", body)
	if err != nil {
		return reply{}, err
	}
	if resp.StatusCode != http.StatusOK {
		return reply{fault: true, value: value{text: "status " + resp.Status}}, nil
	}
	return decodeReply(data)
}

// info returns the members of a program's information, none if there is no such program.
func (s *side) info(namespec string) map[string]value {
	r, err := s.call("supervisor.getProcessInfo", "["+strconv.Quote(namespec)+"]")
	if err != nil || r.fault {
		return nil
	}
	return r.value.members
}
