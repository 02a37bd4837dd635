package ctl

import "testing"

func TestNodesOfOlderDaemon(t *testing.T) {
	type members = map[string]any
	server := newFake(t, members{
		"*": members{"fault": []any{1, "UNKNOWN_METHOD"}},
		"supvisors.get_all_instances_info": []any{
			members{"nick_identifier": "n1", "statename": "RUNNING"},
			members{"nick_identifier": "n2", "statename": "STOPPED", "reason": "it is lost"},
			members{"nick_identifier": "n3", "statename": "STOPPED", "revoked": true},
			members{"nick_identifier": "n4", "statename": "RUNNING"},
		},
		"supvisors.get_master_identifier": members{"nick_identifier": "n1"},
		"supvisors.get_instance_reasons":  []any{members{"nick_identifier": "n1", "drained": true}},
		"ops.replicas":                    []any{members{"replicas": []any{members{"node": "n1", "pid": 7}}}},
		`ops.on ["n1", "ops.info", []]`:   []any{members{"value": members{"version": "0.0.9", "commit": "1a2b3c4d5e"}}},
		`ops.on ["n4", "ops.info", []]`:   members{"hang": true},
	})
	const want = `NODE  STATE    VERSION        REPLICAS  FREE-MEMORY  FREE-DISK
n1    RUNNING  0.0.9+1a2b3c4  1         ?            ?          Master, drained
n2    STOPPED  ?              ?         ?            ?          it is lost
n4    UNKNOWN  ?              ?         ?            ?          it does not respond
`
	if r := runWith(t, "", "-s", server.url, "nodes"); r.out != want || r.exit != 0 {
		t.Errorf("got %+v, want\n%s", r, want)
	}
}
