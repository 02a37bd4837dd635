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
	saveSkipped := flag.String("save-skipped", "", "write the skipped tests that make test-system should run to this `file`")
	only := flag.String("only", "", "run only the tests in this `file`, which -save-skipped has written")
	flag.Parse()
	var selection []string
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
	// Survive Ctrl-C, which also reaches go test, so that the results so far are still printed.
	signal.Notify(make(chan os.Signal, 1), os.Interrupt)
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
	r.hidesSkipped = *saveSkipped != ""
	readErr := r.read(out)
	waitErr := cmd.Wait()
	_, exitedNonzero := errors.AsType[*exec.ExitError](waitErr)
	hasWaitFailed := waitErr != nil && !exitedNonzero
	if hasWaitFailed || readErr != nil {
		log.Fatal(errors.Join(readErr, waitErr))
	}
	r.printSummary(time.Since(start))
	if *saveSkipped != "" {
		if err := writeTests(*saveSkipped, r.skippedForSystemRun()); err != nil {
			log.Fatal(err)
		}
	}
	os.Exit(cmd.ProcessState.ExitCode())
}

// event is one line of the output of "go test -json". See "go doc test2json".
type event struct {
	Action     string
	Package    string
	ImportPath string // ImportPath is set in build events.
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
