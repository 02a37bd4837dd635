package importpeers

import "testing"

// compareWithForeman runs the Procfile among the files under foreman and under the daemon.
func compareWithForeman(t *testing.T, probes int, files map[string]string) {
	t.Helper()
	foreman := findPeer(t, "foreman", "sudo apt-get install ruby-foreman")
	t.Parallel()
	s := newSite(t)
	s.writeFiles("shop", files)
	s.Launch(s.userCommand("shop", foreman, "start"))
	peer := s.collect(probes)
	s.startImported("shop/Procfile")
	compare(t, peer, s.collect(probes))
}

func TestForemanDefaults(t *testing.T) {
	compareWithForeman(t, 2, map[string]string{
		"Procfile": "web: @SERVER@ web $PORT \"two words\" 100%\nworker: cd jobs && MODE=fast @SERVER@ worker *\n",
		".env":     "GREETING=\"good day\"\n",
		"jobs/a":   "",
	})
}

func TestForemanOptions(t *testing.T) {
	compareWithForeman(t, 3, map[string]string{
		"Procfile": "console: @SERVER@ console\nweb: @SERVER@ web $PS\n" +
			"worker: @SERVER@ worker '$QUEUE at $PORT' '$OTHER'\n",
		".foreman": "port: 3000\nformation: web=2,worker=1\nenv: a.env,b.env\n",
		".env":     "UNUSED=1\n",
		"a.env":    "QUEUE=slow\nHOME=/tmp\n",
		"b.env":    "QUEUE='mail and news'\nLINES=\"one\\ntwo\"\n",
	})
}
