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
//	make build && go test -run '^$' -bench Rollback -benchtime 10x ./test/bench
func BenchmarkRollback(b *testing.B) {
	b.Run("plain", func(b *testing.B) { measureRollback(b, "") })
	b.Run("service", func(b *testing.B) { measureRollback(b, "port=auto\nservice=web\n") })
}

// BenchmarkDeployApp measures supervisorctl deploy with default options, for a service with one replica on each node.
//
//	make build && go test -run '^$' -bench 'BenchmarkDeployApp/nodes=3$' -benchtime 1x ./test/bench
func BenchmarkDeployApp(b *testing.B) {
	for _, size := range []int{3, 30} {
		b.Run(fmt.Sprint("nodes=", size), func(b *testing.B) {
			c := startAppCluster(b, size)
			program := fmt.Sprintf("[program:web]\ncommand=sleep 3600\nreplicas=%d\nport=auto\nservice=web\n", size)
			c.deploy(1, "soak=0\n"+program)
			for version := 2; b.Loop(); version++ {
				c.deploy(version, program)
			}
			c.checkSpread(size)
		})
	}
}

func measureRollback(b *testing.B, programOptions string) {
	c := startAppCluster(b, 3)
	for version := 1; version <= 2; version++ {
		c.deploy(version, "soak=0\n"+replicatedProgram("web", 3)+programOptions)
	}
	for i := 0; b.Loop(); i++ {
		c.control("rollback", "shop", fmt.Sprint(1+i%2))
	}
	c.checkSpread(3)
}

// appCluster is a cluster that takes apps. Commands go to a node that is not the Master.
type appCluster struct {
	b    *testing.B
	node clusterNode
}

func startAppCluster(b *testing.B, size int) appCluster {
	// The nodes share a host, so each needs its own path for the app.
	_, followers := findMaster(b, startCluster(b, size, func(int) string {
		b.Setenv("APP_PATH", b.TempDir())
		return "cluster_secret=benchmark\n[supervisord]\nfleet=true\n[unix_http_server]\nfile=%(here)s/sock\n"
	}))
	return appCluster{b: b, node: followers[0]}
}

func (c appCluster) control(words ...string) {
	run(c.b, append([]string{"../../bin/supervisorctl", "-s", "unix://" + c.node.dir + "/sock"}, words...)...)
}

// deploy rolls out a version of the app shop. rest continues the section [app:shop].
func (c appCluster) deploy(version int, rest string) {
	me, err := user.Current()
	if err != nil {
		c.b.Fatal(err)
	}
	folder := c.b.TempDir()
	text := fmt.Sprintf("[app:shop]\nuser=%s\npath=%%(ENV_APP_PATH)s\nenvironment=VERSION=%d\n%s", me.Username, version, rest)
	if err := os.WriteFile(filepath.Join(folder, "supvisors.conf"), []byte(text), 0o644); err != nil {
		c.b.Fatal(err)
	}
	c.control("deploy", folder)
}

func (c appCluster) checkSpread(want int) {
	if running, holders := countReplicas(c.b, c.node); running != want || holders != want {
		c.b.Fatalf("%d replicas run on %d nodes, want one on each of %d", running, holders, want)
	}
}
