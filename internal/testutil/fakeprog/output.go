package fakeprog

import (
	"bufio"
	"fmt"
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
