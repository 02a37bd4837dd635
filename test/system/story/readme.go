package story

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
)

// section holds the steps below one "## " heading of a README.
type section struct {
	title string
	steps []step
}

// step is a block of shell commands and the output that the README shows for them.
type step struct {
	commands   string
	isReadOnly bool // A read-only step changes nothing, so it can be retried.
	wantOutput string
}

// parse returns the sections of a README that contain commands.
func parse(readme string) ([]section, error) {
	var sections []section
	var title, fence string // fence is the info string of the current code block, such as "sh".
	var block []string
	open := false
	for i, line := range strings.Split(readme, "\n") {
		info, isFence := strings.CutPrefix(line, "```")
		switch {
		case isFence && !open:
			open = true
			fence = info
			block = nil
		case isFence:
			open = false
			if err := addBlock(&sections, title, fence, strings.Join(block, "\n")); err != nil {
				return nil, fmt.Errorf("line %d: %w", i+1, err)
			}
		case open:
			block = append(block, line)
		case strings.HasPrefix(line, "## "):
			title = strings.TrimPrefix(line, "## ")
		}
	}
	if open || len(sections) == 0 {
		return nil, errors.New("a block is open, or there is none")
	}
	return sections, nil
}

// addBlock adds a code block to its section, as commands or as expected output. It ignores blocks in other
// languages, such as configuration snippets.
func addBlock(sections *[]section, title, fence, text string) error {
	all := *sections
	switch fence {
	case "sh", "shell":
		if len(all) == 0 || all[len(all)-1].title != title {
			all = append(all, section{title: title})
		}
		last := &all[len(all)-1]
		last.steps = append(last.steps, step{commands: text, isReadOnly: fence == "shell"})
	case "text":
		if len(all) == 0 || all[len(all)-1].title != title {
			return errors.New("output without commands")
		}
		steps := all[len(all)-1].steps
		if last := &steps[len(steps)-1]; last.wantOutput == "" {
			last.wantOutput = text
		} else {
			return errors.New("a second output of the same commands")
		}
	}
	*sections = all
	return nil
}

// volatilePattern matches output that differs between runs: pids, uptimes, dates, the duration of a roll-out, the age
// of a deploy, the free memory and disk in the table of nodes, and the memory of a program.
var volatilePattern = regexp.MustCompile(strings.Join([]string{
	`pid \d+(, uptime \d+:\d\d:\d\d)?`,
	`[A-Z][a-z]{2} \d\d \d\d:\d\d [AP]M`,
	`(?m:^(Done in|Failed after) .*)`,
	`deployed (just now|\d+ min ago)`,
	`[\d.]+ ?[KMGT]B? +[\d.]+ ?[KMGT]B?\b *`,
	`(?m:, [\d.]+ [KM]B$)`,
}, "|"))

// OutputMatches reports whether the printed output matches the output shown in the README. At the end of a line, "…"
// matches any number of lines, and elsewhere any part of a line. Text that matches volatilePattern is ignored.
func OutputMatches(shown, printed string) bool {
	clean := func(text string) string {
		lines := strings.Split(strings.TrimSpace(volatilePattern.ReplaceAllString(text, "?")), "\n")
		for i, line := range lines {
			lines[i] = strings.TrimRight(line, " ")
		}
		return strings.Join(lines, "\n") + "\n"
	}
	want := "^" + strings.NewReplacer("…\n", "(?s:.*)", "…", ".*").Replace(regexp.QuoteMeta(clean(shown))) + "$"
	return regexp.MustCompile(want).MatchString(clean(printed))
}
