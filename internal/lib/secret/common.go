package secret

import (
	"slices"
	"strings"
)

// commonSettings lists values from typical dotenv files that are not secrets. Masking these values would garble
// ordinary output, and a reader could guess them from where the masks appear. The list omits popular passwords, such as
// postgres and root.
var commonSettings = []string{
	"true", "false", "null", "none", "auto", "default", "enabled", "disabled",
	"production", "prod", "staging", "development", "testing", "local",
	"trace", "debug", "info", "notice", "warn", "warning", "error", "critical",
	"stack", "single", "daily", "stdout", "stderr", "syslog", "console", "json", "text",
	"file", "array", "cookie", "database", "memory", "sync", "public",
	"sqlite", "sqlite3", "mysql", "mariadb", "pgsql", "postgresql", "redis", "phpredis", "memcached",
	"smtp", "sendmail", "http", "https", "localhost", "127.0.0.1", "0.0.0.0", "http://localhost",
	"3000", "3306", "5432", "6379", "8000", "8080",
	"utf8", "utf-8", "utf8mb4", "en_US", "en-US", "us-east-1", "laravel",
}

func isCommonSetting(value string) bool {
	return slices.ContainsFunc(commonSettings, func(common string) bool { return strings.EqualFold(value, common) })
}
