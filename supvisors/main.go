package main

import "github.com/supvisors/supvisors/internal/cli/entrypoint"

func main() { entrypoint.Main() }
