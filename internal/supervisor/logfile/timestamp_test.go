package logfile

import (
	"testing"
	"time"
)

// The cases are typical log lines. Timestamps without a zone are in local time.
func TestStamp(t *testing.T) {
	defer func(zone *time.Location) { time.Local = zone }(time.Local)
	time.Local = time.FixedZone("here", -5*3600)
	changed := time.Date(2026, 1, 2, 12, 0, 0, 0, time.Local)
	local := time.Date(2025, 12, 18, 10, 32, 7, 0, time.Local)
	utc := time.Date(2025, 12, 18, 10, 32, 7, 0, time.UTC)
	ms := 123 * time.Millisecond
	for line, want := range map[string]time.Time{
		"2025-12-18 10:32:07,123 INFO spawned: 'web' with pid 1":       local.Add(ms),
		"2025-12-18T10:32:07.123456Z ready":                            utc.Add(123456 * time.Microsecond),
		"2025-12-18T12:32:07+02:00 ready":                              utc,
		"2025/12/18 10:32:07 [error] 31#31: *1 open() failed":          local,
		"2025-12-18 10:32 started":                                     local.Truncate(time.Minute),
		"[2025-12-18 12:32:07 +0200] [17] [INFO] Booting worker":       utc,
		"I, [2025-12-18T10:32:07.123456 #1]  INFO -- : ready":          local.Add(123456 * time.Microsecond),
		"INFO 2025-12-18 10:32:07,123 basehttp 12 GET /":               local.Add(ms),
		"\x1b[32m2025-12-18 10:32:07.123\x1b[0m ready":                 local.Add(ms),
		`{"time":"2025-12-18T10:32:07.123Z","level":"INFO","msg":"x"}`: utc.Add(ms),
		`{"level":"info","ts":1766053927.123,"msg":"ready"}`:           utc.Add(ms),
		`{"level":30,"time":1766053927123,"pid":1}`:                    utc.Add(ms),
		`level=info ts=2025-12-18T10:32:07.123Z msg="ready"`:           utc.Add(ms),
		"Dec 18 10:32:07 host cron[12]: x":                             local,
		"Jan  1 10:32:07 host cron[12]: x": time.Date(2026, 1, 1, 10, 32, 7, 0,
			time.Local),
		`10.0.0.7 - ann [18/Dec/2025:12:32:07 +0200] "GET / HTTP/1.1" 200`: utc,
		"1766053927 ready": utc,
		// These lines have no valid timestamp.
		"":                                       {},
		"ready":                                  {},
		"    at main.go:32 +0x1b":                {},
		"the next run is at 2025-12-18 10:32:07": {},
		"2025-13-18 10:32:07 no month":           {},
		"2099-12-18 10:32:07 not yet":            {},
		"1234567890 bytes":                       {},
		"10:32:07 no day":                        {},
		"order 1766053927 was paid at 10:32:07":  {},
	} {
		got, ok := ParseTimestamp([]byte(line), changed)
		if ok == want.IsZero() || ok && !got.Equal(want) {
			t.Errorf("%q: %v %v, wanted %v", line, got, ok, want)
		}
	}
}

func BenchmarkStamp(b *testing.B) {
	changed := time.Now()
	for name, line := range map[string]string{
		"iso":  "2025-12-18 10:32:07,123 INFO spawned: 'web' with pid 1",
		"none": "GET /index.html HTTP/1.1 from 10.0.0.7:4711 took 12.5 ms on: web",
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				ParseTimestamp([]byte(line), changed)
			}
		})
	}
}
