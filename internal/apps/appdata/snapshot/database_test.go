package snapshot

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/prometheus/procfs"

	"github.com/supvisors/supvisors/internal/testutil/slowtest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// pauseWithSignals returns a Source.Pause for a process and its children.
func (f *fixture) pauseWithSignals(parent int) func(context.Context) ([]int, func() error, error) {
	halt := func(pid int) {
		syscall.Kill(pid, syscall.SIGSTOP)
		wait.Until(f, timeout, "the process halts", func() bool {
			stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
			return err != nil || bytes.Contains(stat, []byte(") T ")) || bytes.Contains(stat, []byte(") Z "))
		})
	}
	return func(context.Context) ([]int, func() error, error) {
		halt(parent)
		pids := []int{parent}
		all, err := procfs.AllProcs()
		for _, p := range all {
			if stat, err := p.Stat(); err == nil && stat.PPID == parent {
				halt(p.PID)
				pids = append(pids, p.PID)
			}
		}
		return pids, func() error {
			for _, pid := range slices.Backward(pids) {
				syscall.Kill(pid, syscall.SIGCONT)
			}
			return nil
		}, err
	}
}

// A lineCounter counts the commits that a client has acknowledged.
type lineCounter struct{ atomic.Int64 }

func (c *lineCounter) Write(p []byte) (int, error) {
	c.Add(int64(bytes.Count(p, []byte("\n"))))
	return len(p), nil
}

// start starts a command of exec.CommandContext, and returns a function that stops it. The end of the test does too.
func (f *fixture) start(cmd *exec.Cmd) (stop func()) {
	f.must(cmd.Start())
	stop = sync.OnceFunc(func() {
		cmd.Cancel()
		cmd.Wait()
	})
	f.Cleanup(stop)
	return stop
}

// checkUnderWrites restores an archive, a first copy and a later copy. countRows checks a restored database, and
// returns the number of its rows.
func (f *fixture) checkUnderWrites(commits *lineCounter, countRows func(dir string) ([]byte, error)) {
	viaArchive := func() string { return f.restore(f.save()) }
	viaCopy := func() string {
		f.copy()
		return f.restoreCopy(f.newest)
	}
	for i, restore := range []func() string{viaArchive, viaCopy, viaCopy} {
		before := commits.Load()
		wait.Until(f, timeout, "the database commits", func() bool { return commits.Load() > before+10 })
		want := commits.Load()
		out, err := countRows(restore())
		got, _ := strconv.ParseInt(string(bytes.TrimSpace(out)), 10, 64)
		if err != nil || got < want {
			f.Fatalf("snapshot %d: got %v and %s, want at least %d rows", i, err, out, want)
		}
	}
}

const sqliteWriter = `
import sqlite3, sys
db = sqlite3.connect(sys.argv[1], isolation_level=None)
db.executescript(f"""pragma journal_mode = {sys.argv[2]}; pragma synchronous = off; pragma wal_autocheckpoint = 8;
    create table orders (key primary key); create table stock (id integer primary key, sold, picture);
    with recursive n(i) as (select 0 union all select i + 1 from n where i < 999)
    insert into stock select i, 0, randomblob(3000) from n""")
for n in range(10**9):
    db.executescript(f"""begin; insert into orders values (randomblob(16));
        update stock set sold = sold + 1 where id = {n * 377 % 1000}; commit""")
    print(flush=True)
`

const sqliteChecker = `
import sqlite3, sys
db = sqlite3.connect(sys.argv[1])
assert db.execute("pragma integrity_check").fetchone() == ("ok",)
rows, sold = db.execute("select count(*), (select sum(sold) from stock) from orders").fetchone()
assert rows == sold
print(rows)
`

func TestSQLiteUnderWrites(t *testing.T) {
	if exec.Command("python3", "-c", "import sqlite3").Run() != nil {
		t.Skip("needs Python: sudo apt-get install python3")
	}
	for _, mode := range []string{"wal", "delete"} {
		t.Run(mode, func(t *testing.T) {
			f := newFixture(t)
			var commits lineCounter
			app := exec.CommandContext(t.Context(), "python3", "-c", sqliteWriter, f.path("db"), mode)
			app.Stdout, app.Stderr = &commits, t.Output()
			f.start(app)
			f.source.Pause = f.pauseWithSignals(app.Process.Pid)
			f.checkUnderWrites(&commits, func(dir string) ([]byte, error) {
				return exec.Command("python3", "-c", sqliteChecker, dir+"/db").CombinedOutput()
			})
		})
	}
}

const (
	postgresSchema = `CREATE EXTENSION amcheck; CREATE TABLE orders (key uuid PRIMARY KEY);
		CREATE TABLE stock (id int PRIMARY KEY, sold int); INSERT INTO stock SELECT generate_series(0, 9999), 0`
	postgresWriter = `DO $$ BEGIN FOR n IN 1..5000000 LOOP
		INSERT INTO orders VALUES (gen_random_uuid()); UPDATE stock SET sold = sold + 1 WHERE id = n * 377 % 10000;
		COMMIT; RAISE NOTICE 'committed'; PERFORM pg_sleep(0.001);
		IF n % 50 = 0 THEN CHECKPOINT; END IF;
		END LOOP; END $$`
	postgresChecker = `SELECT bt_index_check('orders_pkey', true); SELECT bt_index_check('stock_pkey', true);
		SELECT count(*) FROM orders HAVING count(*) = (SELECT sum(sold) FROM stock)`
)

func TestPostgreSQLUnderWrites(t *testing.T) {
	slowtest.SkipIfShort(t)
	servers, _ := filepath.Glob("/usr/lib/postgresql/*/bin/postgres")
	if len(servers) == 0 {
		t.Skip("needs PostgreSQL: sudo apt-get install postgresql")
	}
	f := newFixture(t)
	// PostgreSQL refuses to run as root, and other users cannot enter t.TempDir.
	home, err := os.MkdirTemp("", "pg")
	f.must(err)
	t.Cleanup(func() { Remove(home) })
	var user *syscall.Credential
	if os.Geteuid() == 0 {
		const nobody = 65534
		user = &syscall.Credential{Uid: nobody, Gid: nobody}
		f.source.Accounts = []Account{{Name: "db", UID: nobody, GID: nobody}}
		f.must(os.Chown(home, nobody, nobody))
	}
	command := func(name string, args ...string) *exec.Cmd {
		cmd := exec.CommandContext(t.Context(), filepath.Join(filepath.Dir(servers[0]), name), args...)
		cmd.Dir, cmd.Env, cmd.SysProcAttr = home, []string{"LC_ALL=C"}, &syscall.SysProcAttr{Credential: user}
		return cmd
	}
	psql := func(dir, sql string) *exec.Cmd {
		return command("psql", "-X", "-h", dir, "-U", "postgres", "-Atc", sql)
	}
	serve := func(dir string) (pid int, stop func()) {
		server := command("postgres", "-D", dir, "-k", dir, "-h", "", "-F", "-B", "1MB",
			"-c", "dynamic_shared_memory_type=mmap")
		server.Cancel = func() error { return server.Process.Signal(syscall.SIGQUIT) }
		stop = f.start(server)
		wait.Until(t, timeout, "PostgreSQL answers", func() bool { return psql(dir, "SELECT").Run() == nil })
		return server.Process.Pid, stop
	}

	live, restored := home+"/live", home+"/restored"
	if out, err := command("initdb", "-Nk", "-U", "postgres", "--wal-segsize=1", live).CombinedOutput(); err != nil {
		t.Fatalf("initdb: %v: %s", err, out)
	}
	pid, _ := serve(live)
	f.must(psql(live, postgresSchema).Run())
	var commits lineCounter
	client := psql(live, postgresWriter)
	client.Stderr = &commits
	f.start(client)
	f.source.Folders["shared"], f.source.Pause = live, f.pauseWithSignals(pid)
	// The lock files name the live server, which would be gone in a real restore.
	f.source.Omit = []string{"shared/postmaster.pid", "shared/*.lock"}
	f.checkUnderWrites(&commits, func(dir string) ([]byte, error) {
		f.must(Remove(restored), os.Rename(dir, restored))
		_, stop := serve(restored)
		defer stop()
		return psql(restored, postgresChecker).CombinedOutput()
	})
}
