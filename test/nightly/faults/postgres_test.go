package faults

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// commitLoop commits for ever and reports the time after each commit. It never waits, so its backend does not notice
// the death of the postmaster.
const commitLoop = `DO $$ BEGIN LOOP
	INSERT INTO orders SELECT count(*) FROM generate_series(1, 50000);
	COMMIT;
	RAISE NOTICE 'committed %', extract(epoch FROM clock_timestamp());
END LOOP; END $$`

// TestPostgreSQL checks that the old owner of a database commits nothing after the new one has started. Each node has
// its own data directory, so that the lock file of PostgreSQL cannot keep the second server from starting.
func TestPostgreSQL(t *testing.T) {
	wanted(t)
	servers, _ := filepath.Glob("/usr/lib/postgresql/*/bin/postgres")
	if len(servers) == 0 {
		t.Skip("needs PostgreSQL: sudo apt-get install postgresql")
	}
	bin := filepath.Dir(servers[0])
	for name, strike := range map[string]func(n *hub, w *world, node int){
		"killed": func(_ *hub, w *world, node int) { w.kill(w.nodes[node]) },
		"cut":    func(n *hub, w *world, node int) { w.must(cuts[0].cut(n, node)) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n, p := newHub(t, 3)
			data := createDatabases(t, bin, "node1", "node2")
			p.extra = fmt.Sprintf("[program:pg]\nuser=postgres\nautostart=false\ndirectory=/\n"+
				"command=%s/postgres -D %s/%%(ENV_PGNODE)s -k %[2]s/%%(ENV_PGNODE)s -h '' -F\n", bin, data)
			p.rules = `<application name="pg"><start_sequence>1</start_sequence>
<partition_policy>QUORUM</partition_policy><programs><program name="pg"><identifiers>node1,node2</identifiers>
<start_sequence>1</start_sequence><running_failure_strategy>RESTART_PROCESS</running_failure_strategy>
</program></programs></application>`
			for i := range p.enter {
				p.enter[i] = append(slices.Clone(p.enter[i]), "env", fmt.Sprintf("PGNODE=node%d", i+1))
			}
			w := newWorld(t, 3, p)
			w.boot(w.nodes...)
			psql := func(node, sql string) *exec.Cmd {
				return exec.Command(bin+"/psql", "-X", "-h", filepath.Join(data, node), "-U", "postgres", "-Atc", sql)
			}
			query := func(node, sql string) (result string) {
				w.until(node+" answers "+sql, func() string {
					out, err := psql(node, sql).CombinedOutput()
					if err != nil {
						return fmt.Sprintf("%v: %s", err, out)
					}
					result = strings.TrimSpace(string(out))
					return ""
				})
				return result
			}
			query("node1", "CREATE TABLE orders (n bigint)")
			w.until("all nodes know the owner", func() string { return w.knowOwner(alive{node: "node1"}) })

			lastCommit := watchCommits(t, psql("node1", commitLoop))
			strike(n, w, 0)
			started, err := strconv.ParseFloat(query("node2", "SELECT extract(epoch FROM pg_postmaster_start_time())"), 64)
			w.must(err)
			select {
			case last := <-lastCommit:
				if last >= started {
					t.Errorf("last commit of the old owner: got %.3f, want before the new start at %.3f", last, started)
				}
			case <-time.After(timeout):
				t.Error("got commits on the old owner after the new one serves, want none")
			}
			w.must(n.heal(0))
			w.shut()
		})
	}
}

// createDatabases returns a folder with a data directory of each name.
func createDatabases(t *testing.T, bin string, names ...string) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "pg") // The user postgres cannot enter t.TempDir.
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	if err := command("chown", "postgres", dir); err != nil {
		t.Skipf("needs root and the user postgres: %v", err)
	}
	for _, name := range names {
		if err := command("runuser", "-u", "postgres", "--", bin+"/initdb", "-N", filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// watchCommits starts a client that runs commitLoop, and waits for its first commit. The channel gets the time of the
// last commit when the connection has ended.
func watchCommits(t *testing.T, client *exec.Cmd) <-chan float64 {
	t.Helper()
	notices, err := client.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := client.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = client.Process.Kill() // A backend that has survived ends with its next notice.
		_ = client.Wait()
	})
	lines := bufio.NewScanner(notices)
	var last float64
	lines.Scan()
	if _, err := fmt.Sscanf(lines.Text(), "NOTICE: committed %f", &last); err != nil {
		t.Fatalf("first line of the client: got %q, want a commit", lines.Text())
	}
	result := make(chan float64, 1)
	go func() {
		for lines.Scan() {
			_, _ = fmt.Sscanf(lines.Text(), "NOTICE: committed %f", &last) // Other lines leave it unchanged.
		}
		result <- last
	}()
	return result
}
