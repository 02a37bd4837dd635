package fakeprog

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"strings"
)

// event is a notification that an event listener has received.
type event struct {
	header  string            // The header line, including its newline.
	tokens  map[string]string // The key:value pairs of the header.
	payload []byte
}

// listen speaks the protocol of an event listener until its input ends. It acknowledges each event after handle
// returns.
func listen(handle func(event)) {
	in := bufio.NewReader(os.Stdin)
	for {
		fmt.Print("READY\n")
		header, err := in.ReadString('\n')
		if err != nil {
			return
		}
		e := event{header: header, tokens: map[string]string{}}
		for word := range strings.FieldsSeq(header) {
			key, value, _ := strings.Cut(word, ":")
			e.tokens[key] = value
		}
		e.payload = make([]byte, number(e.tokens["len"]))
		if _, err := io.ReadFull(in, e.payload); err != nil {
			return
		}
		handle(e)
		fmt.Print("RESULT 2\nOK")
	}
}

// recordEventSerials plays "events FILE", an event listener that appends the serial and the name of each event to FILE.
func recordEventSerials(args []string) {
	file := openForAppend(args[0])
	listen(func(e event) { fmt.Fprintln(file, e.tokens["serial"], e.tokens["eventname"]) })
}

// recordEvents plays "listen FILE MARKER", an event listener that appends the header and the payload of each event to
// FILE. If the file MARKER does not exist, it creates it and exits with status 3 instead of acknowledging the event.
func recordEvents(args []string) {
	path, marker := args[0], args[1]
	listen(func(e event) {
		file := openForAppend(path)
		fmt.Fprintf(file, "%s%s\n", e.header, e.payload)
		file.Close()
		if _, err := os.Stat(marker); err != nil {
			check(os.WriteFile(marker, nil, 0o600))
			os.Exit(3)
		}
	})
}

// countEvents plays "confirm FILE", an event listener for benchmarks. It acknowledges each event as cheaply as it can,
// and then writes one byte to FILE.
func countEvents(args []string) {
	file := openForAppend(args[0])
	fmt.Print("READY\n")
	for in := bufio.NewScanner(os.Stdin); in.Scan(); {
		if strings.Contains(in.Text(), "ver:3.0") {
			fmt.Print("RESULT 2\nOKREADY\n")
			file.Write([]byte{1})
		}
	}
}
