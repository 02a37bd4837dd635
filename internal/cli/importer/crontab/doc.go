// Package crontab imports user and system crontabs. internal/cli/importer/defaults.md lists the default behaviour of cron that
// the import reproduces. Start reading at [Translate].
package crontab
