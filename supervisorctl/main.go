package main

import (
	"os"

	"github.com/supvisors/supvisors/internal/ctl"
)

func main() {
	os.Exit(ctl.Main())
}
