package lint

import "testing"

func TestReplicas(t *testing.T) {
	for options, want := range map[string][]string{
		"replicas=3\nport=80\ncommand=tool %(port)d\nstdout_logfile=/var/log/existing": nil,

		"replicas=all\nport=auto\ncommand=sh -c 'exec tool $PORT'":     nil,
		"replicas=3\nport=80\ncommand=tool $PORT":                      {"write %(port)d"},
		"replicas=0\nport=auto\ncommand=/usr/bin/absent %(port)d":      {"/usr/bin/absent"},
		"replicas=2\nport=1\ncommand=tool\ndirectory=/srv/%(port)d":    {"/srv/2 is not on this machine"},
		"replicas=2\nport=80\ncommand=tool\nenvironment=BIND=':$PORT'": {"write %(ENV_PORT)s"},
	} {
		wantEach(t, found(t, machine(nil), "[supervisord]\n[program:web]\n"+options), want...)
	}
}
