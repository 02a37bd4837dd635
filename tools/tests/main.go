// Command tests runs "go test" on all packages of the module in the folder above.
//
//	tests [-save-skipped FILE] [-only FILE] [-- flags of go test]
//
// It prints the result of each package and the output of failed tests. Then it names the tests that were skipped, each
// with the command that runs it, because go test mentions them only with -v. The last line counts the tests.
//
// The reason that a test gives to t.Skip decides the command:
//
//	needs root                                          the test is run with sudo
//	needs promtool: sudo apt-get install prometheus     the test is run after this command
//	for make e2e                                        this command runs the test
//
// Any other reason is a limit of this machine, and printed as it is.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"time"
)

func main() {
	log.SetFlags(0)
	saveSkipped := flag.String("save-skipped", "", "write the skipped tests to this `file`")
	only := flag.String("only", "", "run only the tests in this `file`, which -save-skipped has written")
	flag.Parse()
	selection := []string{"./..."}
	if *only != "" {
		tests, err := readTests(*only)
		if err != nil {
			log.Fatal(err)
		}
		if len(tests) == 0 {
			fmt.Println(*only, "lists no tests")
			return
		}
		pattern, folders := selectTests(tests)
		selection = append([]string{"-run", pattern}, folders...)
	}

	start := time.Now()
	signal.Notify(make(chan os.Signal, 1), os.Interrupt) // Ctrl-C ends go test, whose results are still printed
	cmd := exec.Command("go", slices.Concat([]string{"test", "-json"}, flag.Args(), selection)...)
	cmd.Dir = ".."
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		log.Fatal(err)
	}
	r := newReport(os.Stdout)
	read := r.read(out)
	var exit *exec.ExitError
	if err := cmd.Wait(); err != nil && !errors.As(err, &exit) || read != nil {
		log.Fatal(errors.Join(read, err))
	}
	r.end(time.Since(start))
	if *saveSkipped != "" {
		if err := writeTests(*saveSkipped, r.allSkipped()); err != nil {
			log.Fatal(err)
		}
	}
	os.Exit(cmd.ProcessState.ExitCode())
}

// event is a line of go test -json, see "go doc test2json".
type event struct {
	Action     string
	Package    string
	ImportPath string // of a package that is built
	Test       string
	Output     string
}

func (r *report) read(from io.Reader) error {
	for d := json.NewDecoder(from); ; {
		var e event
		switch err := d.Decode(&e); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return fmt.Errorf("read the events of go test: %w", err)
		}
		r.add(e)
	}
}
