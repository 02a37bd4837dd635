package fakeprog

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"time"
)

// talk plays "talk". It prints the line "talk" every 20 ms.
func talk([]string) {
	for range time.Tick(20 * time.Millisecond) {
		fmt.Println("talk")
	}
}

// flood plays "flood". It prints 64 KiB every 50 ms.
func flood([]string) {
	out := bufio.NewWriter(os.Stdout)
	for range time.Tick(50 * time.Millisecond) {
		for i := range 1024 {
			fmt.Fprintf(out, "%063d\n", i)
		}
		out.Flush()
	}
}

// cat plays "cat". It copies its input to its output.
func cat([]string) { io.Copy(os.Stdout, os.Stdin) }

// closeInput plays "deaf". It closes its input, prints "up" and idles.
func closeInput([]string) {
	os.Stdin.Close()
	fmt.Println("up")
	Idle()
}

// say plays "say STDOUT STDERR [STATUS]". It prints the two texts. Then it exits with STATUS, or idles if there
// is none.
func say(args []string) {
	fmt.Fprint(os.Stdout, args[0])
	fmt.Fprint(os.Stderr, args[1])
	if len(args) > 2 {
		os.Exit(number(args[2]))
	}
	Idle()
}

// fail plays "fail STATUS REASON". It prints 30 numbered lines and REASON to its standard error, and exits with STATUS.
func fail(args []string) {
	for i := range 30 {
		fmt.Fprintln(os.Stderr, "line", i)
	}
	fmt.Fprintln(os.Stderr, args[1])
	os.Exit(number(args[0]))
}

// printLines plays "lines N". It prints N numbered lines of 100 bytes.
func printLines(args []string) {
	out := bufio.NewWriterSize(os.Stdout, 10000)
	for i := range number(args[0]) {
		fmt.Fprintf(out, "%099d\n", i)
	}
	out.Flush()
}
