package subcommand

import (
	"flag"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/cmdline"
	"github.com/supvisors/supvisors/internal/testutil/doctest"
)

var update = flag.Bool("update", false, "rewrite the generated sections of the man pages")

func TestManPages(t *testing.T) {
	const folder = "../../../../tools/package/man/"
	var commands strings.Builder
	for _, c := range All {
		commands.WriteString(cmdline.FormatManCommand(c.Synopsis(), c.Summary, c.Example, c.Flags))
	}
	options := cmdline.FormatMan(config.DaemonFlags())
	for _, section := range []doctest.Section{
		{File: folder + "supvisors.1", After: ".SH COMMANDS\n", Text: commands.String(), Before: ".SH "},
		{File: folder + "supervisord.1", After: ".SH OPTIONS\n", Text: options, Before: ".PP\n"},
	} {
		section.Check(t, *update)
	}
}
