package deploy

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/config"
)

func TestDeclaresStateless(t *testing.T) {
	causeOf := func(hasData bool, names ...string) sticky.Cause {
		cause := sticky.Cause{Example: "/file", HasData: hasData}
		cause.SetNames(names)
		return cause
	}
	disposing := func(patterns ...string) config.App {
		return config.App{Sticky: config.StickyAuto, Disposable: patterns}
	}
	var sharing config.App
	sharing.Shared = []string{"pages/"}
	declaring := sharing
	declaring.Sticky, declaring.FollowsDataRules = config.StickyAuto, true
	never, settings := config.App{Sticky: config.StickyNever}, causeOf(false, "~/.pm2/conf.json")
	for name, tt := range map[string]struct {
		used, next config.App
		cause      sticky.Cause
		want       bool
	}{
		"no declaration":        {next: disposing(), cause: settings},
		"sticky=false":          {next: never, cause: settings, want: true},
		"sticky=true":           {next: config.App{Sticky: config.StickyAlways, Disposable: []string{"*"}}, cause: settings},
		"unknown files":         {next: never},
		"a database":            {next: never, cause: causeOf(true, "~/app.db")},
		"the folder":            {next: disposing("/.pm2/"), cause: settings, want: true},
		"the file":              {next: disposing("~/.pm2/conf.json"), cause: settings, want: true},
		"one of two files":      {next: disposing("~/.pm2/"), cause: causeOf(false, "~/.pm2/conf.json", "~/notes")},
		"many files":            {next: disposing("~/.pm2/"), cause: causeOf(false, "~/.pm2/*"), want: true},
		"some of many":          {next: disposing("*.json"), cause: causeOf(false, "~/.pm2/*")},
		"an exception in many":  {next: disposing("~/.pm2/", "!key"), cause: causeOf(false, "~/.pm2/*")},
		"HOME, but not data":    {next: disposing("~/"), cause: causeOf(true, "/pages/a")},
		"a dropped shared path": {used: sharing, next: never, cause: settings},
		"declared data":         {used: declaring, next: never},
		"all declared data":     {used: declaring, next: disposing("pages/"), want: true},
		"a disposable one":      {used: sharing, next: disposing("pages/"), cause: causeOf(true, "/pages/a"), want: true},
	} {
		if got := declaresStateless(tt.used, tt.next, tt.cause); got != tt.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
