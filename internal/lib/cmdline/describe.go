package cmdline

import (
	"fmt"
	"strings"
	"text/tabwriter"
)

// synopsis returns a text such as "-c, --configuration FILE".
func (f Flag) synopsis() string {
	return strings.TrimSpace(strings.Join(f.Spellings(), ", ") + " " + f.Value)
}

// FormatHelp returns an indented line for each flag.
func FormatHelp(flags []Flag) string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, f := range flags {
		if f.Help != "" {
			fmt.Fprintf(table, "  %s\t%s\n", f.synopsis(), f.Help)
		}
	}
	table.Flush()
	return b.String()
}

// FormatMan returns a paragraph of a man page for each flag.
func FormatMan(flags []Flag) string {
	var b strings.Builder
	for _, f := range flags {
		if f.Help != "" {
			b.WriteString(formatManEntry(f.synopsis(), f.Help))
		}
	}
	return b.String()
}

// FormatManCommand returns the paragraphs of a man page for a command, with its flags and an example.
func FormatManCommand(name, summary, example string, flags []Flag) string {
	return fmt.Sprintf("%s.RS\n%s.PP\nExample: %s\n.RE\n", formatManEntry(name, summary), FormatMan(flags),
		escapeRoff(example))
}

func formatManEntry(term, text string) string {
	return fmt.Sprintf(".TP\n.B %s\n%s.\n", escapeRoff(term), escapeRoff(strings.ToUpper(text[:1])+text[1:]))
}

func escapeRoff(text string) string {
	return strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`).Replace(text)
}

// Complete returns the long forms of the flags that begin with prefix.
func Complete(flags []Flag, prefix string) (words []string) {
	for _, f := range flags {
		if word := "--" + f.Long; f.Help != "" && strings.HasPrefix(word, prefix) {
			words = append(words, word)
		}
	}
	return words
}
