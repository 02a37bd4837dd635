package completion

import (
	"embed"
	"strings"
)

//go:embed scripts
var scripts embed.FS

// Script returns the script that completes a program in bash, zsh or fish. For any other shell, ok is false.
func Script(program, shell string) (script string, ok bool) {
	text, err := scripts.ReadFile("scripts/" + shell)
	return strings.ReplaceAll(string(text), "PROGRAM", program), err == nil
}
