package deploy

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// missingToolLine matches the lines with which dash, bash, BusyBox and env report a missing executable. It does not
// match relative paths, which are files of the app.
var missingToolLine = sync.OnceValue(func() *regexp.Regexp {
	const (
		shell    = `(?:\S+: (?:line )?\d+|(?:\S*/)?(?:ba)?sh): (?:exec: )?(?:line \d+: )?`
		name     = `[\w.+-]{1,100}`
		absolute = `(?:/[\w.-]{1,100}){0,8}/s?bin/` + name
	)
	return regexp.MustCompile(`^` + shell + `(` + name + `|` + absolute + `): (?:command )?not found$` +
		`|^` + shell + `(` + absolute + `): No such file` +
		// dash and env report a missing tool as denied if the user cannot enter one of the folders in PATH.
		`|^\S+: \d+: (?:exec: )?(` + name + `): Permission denied$` +
		`|^\S*env: (?:can't execute )?['‘]?(` + name + `)['’]?: (?:No such file|Permission denied)`)
})

// describeMissingTool returns the advice for a failure whose output shows that the node lacks a tool, or "". Only
// the output has the tool's name, because a script or a launcher such as npm may have called the tool.
func describeMissingTool(node string, output []string) string {
	for _, line := range slices.Backward(output) {
		if match := missingToolLine().FindStringSubmatch(strings.TrimSpace(line)); match != nil {
			return fmt.Sprintf("the host %s cannot find %s: install it there, in a folder of PATH that the app's user can read",
				node, cmp.Or(match[1:]...))
		}
	}
	return ""
}
