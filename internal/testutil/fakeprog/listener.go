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

// listen speaks the protocol of an event listener until its input ends. It acknowledges each event after handle returns.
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
