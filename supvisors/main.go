package main

import "github.com/supvisors/supvisors/internal/app"

func main() { app.Main() }
