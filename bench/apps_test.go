package bench

import (
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"testing"
)

// BenchmarkRollback measures supervisorctl rollback for an app with one replica on each of three nodes. A replica with
// a service waits a second before it stops.
//
//	make build && go test -run '^$' -bench Rollback -benchtime 10x ./bench
func BenchmarkRollback(b *testing.B) {
	b.Run("plain", func(b *testing.B) { measureRollback(b, "") })
	b.Run("service", func(b *testing.B) { measureRollback(b, "port=auto\nservice=web\n") })
}

func measureRollback(b *testing.B, programOptions string) {
	me, err := user.Current()
	if err != nil {
		b.Fatal(err)
	}
	// The nodes share a host, so each needs its own path for the app.
	_, followers := findMaster(b, startCluster(b, 3, func(int) string {
		b.Setenv("APP_PATH", b.TempDir())
		return "cluster_secret=benchmark\n[supervisord]\nfleet=true\n[unix_http_server]\nfile=%(here)s/sock\n"
	}))
	node := followers[0]
	control := func(words ...string) {
		run(b, append([]string{"../bin/supervisorctl", "-s", "unix://" + node.dir + "/sock"}, words...)...)
	}
	folder := b.TempDir()
	for version := 1; version <= 2; version++ {
		text := fmt.Sprintf("[app:shop]\nuser=%s\npath=%%(ENV_APP_PATH)s\nsoak=0\nenvironment=VERSION=%d\n%s%s",
			me.Username, version, replicatedProgram("web", 3), programOptions)
		if err := os.WriteFile(filepath.Join(folder, "supvisors.conf"), []byte(text), 0o644); err != nil {
			b.Fatal(err)
		}
		control("deploy", folder)
	}
	for i := 0; b.Loop(); i++ {
		control("rollback", "shop", fmt.Sprint(1+i%2))
	}
	if running, holders := countReplicas(b, node); running != 3 || holders != 3 {
		b.Fatalf("%d replicas run on %d nodes, want 3 on 3", running, holders)
	}
}
