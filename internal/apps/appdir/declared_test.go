package appdir

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

func TestDeclaresData(t *testing.T) {
	for _, tt := range []struct {
		shared, disposable string
		want               bool
	}{
		{"", "", false},
		{"uploads/", "", true},
		{"db.json", "", true},
		{"log/ uploads/", "", true},
		{"log/ var/logs/ storage/logs tmp/pids/ node_modules/ .next/cache/ app.log", "", false},
		{"log/", "!log/", true},
		{"log/events.db", "", true},
		{"cache/pages.db", "", false},
		{".next/standalone/public/uploads/", "", true},
		{"build/", "build/", false},
		{".env .env.production config/prod.env variables config/variables", "", false},
		{".env/", "", true},
	} {
		app := config.App{Shared: strings.Fields(tt.shared), Disposable: strings.Fields(tt.disposable)}
		app.Path = t.TempDir()
		app.Folder = app.Path + "/releases/1"
		app.PrivateFiles = []string{app.Folder + "/variables", app.Path + "/shared/config/variables"}
		if got := DeclaresData(app); got != tt.want {
			t.Errorf("DeclaresData with shared=%q and disposable=%q = %v", tt.shared, tt.disposable, got)
		}
	}
	if !DeclaresData(config.App{StateDirectories: []config.StateDirectory{{Name: "cache"}}}) {
		t.Error("a state directory does not count as data")
	}
}
