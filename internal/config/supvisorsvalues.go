package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/rules"
)

// This file holds the parsers for values in [rpcinterface:supvisors]. Their error messages match those of
// Supvisors.

// parseNames parses a comma-separated list of names and removes duplicates.
func parseNames(s string) ([]string, error) {
	var names []string
	for _, name := range ini.List(s) {
		if name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names, nil
}

func parseJoin(s string) ([]string, error) {
	peers, _ := parseNames(s)
	for _, peer := range peers {
		if err := checkPeer(peer); err != nil {
			return nil, err
		}
	}
	return peers, nil
}

// rangeParser returns a parser for integers from low to high, inclusive.
func rangeParser(what string, low, high int) func(string) (int, error) {
	return func(s string) (int, error) {
		n, err := ini.Int(s)
		if err != nil || n < low || n > high {
			return 0, fmt.Errorf(`invalid value for %s: "%s". integer expected in (%d, %d)`, what, s, low, high)
		}
		return n, nil
	}
}

// rangeParserWithUnit is like rangeParser, but uses the second error format of Supvisors, which ends with a
// unit.
func rangeParserWithUnit(what string, low, high int, unit string) func(string) (int, error) {
	return func(s string) (int, error) {
		n, err := ini.Int(s)
		if err != nil || n < low || n > high {
			return 0, fmt.Errorf(`invalid value for %s: "%s". integer expected in [%d;%d]%s`, what, s, low, high, unit)
		}
		return n, nil
	}
}

// reservedGroups lists the multicast addresses that applications must not use.
var reservedGroups = []string{"224.0.0.0", "232.0.0.0", "233.0.0.0", "239.0.0.0"}

func parseMulticastGroup(s string) (string, error) {
	address, port, ok := strings.Cut(s, ":")
	if !ok {
		return "", fmt.Errorf(`invalid value for multicast_group: "%s". "ip_address:port" expected`, s)
	}
	if slices.Contains(reservedGroups, address) {
		return "", fmt.Errorf(`reserved multicast address: "%s". reserved addresses are %s`, address,
			ini.ReprList(reservedGroups))
	}
	first, ok := parseIPv4FirstByte(address)
	if !ok || first < 224 || first > 239 {
		return "",
			fmt.Errorf(`invalid value for multicast address: "%s". IP address expected from 224.0.0.0 to 239.255.255.255`, address)
	}
	number, err := rangeParser("port", 1, 65535)(port)
	if err != nil {
		return "", err
	}
	return address + ":" + strconv.Itoa(number), nil
}

// parseInterface parses the IPv4 address of a network interface. For ANY it returns "", which means all
// interfaces.
func parseInterface(s string) (string, error) {
	if s == "ANY" || s == "INADDR_ANY" {
		return "", nil
	}
	if _, ok := parseIPv4FirstByte(s); !ok {
		return "", fmt.Errorf(`invalid value for IP address: "%s"`, s)
	}
	return s, nil
}

// parseIPv4FirstByte returns the first byte of an IPv4 address, and whether s is such an address.
func parseIPv4FirstByte(s string) (first int, ok bool) {
	parts := strings.Split(s, ".")
	if len(parts) != 4 {
		return 0, false
	}
	for i, part := range parts {
		n, err := ini.Int(part)
		if err != nil || n < 0 || n > 255 {
			return 0, false
		}
		if i == 0 {
			first = n
		}
	}
	return first, true
}

func parseSynchroOptions(s string) ([]rules.SyncOption, error) {
	names, _ := parseNames(s)
	parse := enumParser("synchro_options", rules.SyncUser)
	var options []rules.SyncOption
	for _, name := range names {
		option, err := parse(name)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(options, option) {
			options = append(options, option)
		}
	}
	return options, nil
}

// statistics selects which kinds of statistics are collected.
type statistics struct{ host, process bool }

var statisticsNames = []string{"OFF", "HOST", "PROCESS", "ALL"}

// parseStatistics parses a list of OFF, HOST, PROCESS and ALL. The booleans true and false mean ALL and OFF.
func parseStatistics(s string) (statistics, error) {
	items := ini.List(s)
	if len(items) == 0 {
		return statistics{}, fmt.Errorf("invalid value for stats_enabled: <empty>")
	}
	var kinds statistics
	for _, item := range items {
		switch strings.ToUpper(item) {
		case "OFF":
		case "HOST":
			kinds.host = true
		case "PROCESS":
			kinds.process = true
		case "ALL":
			kinds = statistics{host: true, process: true}
		default:
			all, err := ini.Bool(item)
			if err != nil {
				return statistics{}, fmt.Errorf(`invalid value for stats_enabled: "%s". expected in %s`, s,
					ini.ReprList(statisticsNames))
			}
			kinds.host = kinds.host || all
			kinds.process = kinds.process || all
		}
	}
	return kinds, nil
}

// periodParser returns a parser for a number of seconds from 1 to 3600. Fractions are allowed.
func periodParser(option string) func(string) (time.Duration, error) {
	return func(s string) (time.Duration, error) {
		seconds, err := timespec.ParseSeconds(s)
		if err != nil || !(seconds >= 1 && seconds <= 3600) {
			return 0, fmt.Errorf(`invalid value for %s: "%s". float expected in [1.0;3600.0] (seconds)`, option, s)
		}
		return time.Duration(seconds * float64(time.Second)), nil
	}
}

func parsePeriods(s string) ([]time.Duration, error) {
	items := ini.List(s)
	switch {
	case len(items) == 0:
		return nil, fmt.Errorf("unexpected number of stats_periods: 0. minimum is 1")
	case len(items) > 3:
		return nil, fmt.Errorf("unexpected number of stats_periods: %d. maximum is 3", len(items))
	}
	var periods []time.Duration
	for _, item := range items {
		period, err := periodParser("stats_periods")(item)
		if err != nil {
			return nil, err
		}
		periods = append(periods, period)
	}
	slices.Sort(periods)
	return periods, nil
}

// parseOptionalPath makes a path absolute. An empty path stays empty.
func parseOptionalPath(s string) (string, error) {
	if s == "" {
		return "", nil
	}
	return ini.Normalize(s)
}

// parseSeconds reads a whole number of seconds, 0 or more.
func parseSeconds(s string) (time.Duration, error) {
	return secondsParser(rangeParser("seconds", 0, 365*24*3600))(s)
}

func secondsParser(parse func(string) (int, error)) func(string) (time.Duration, error) {
	return func(s string) (time.Duration, error) {
		n, err := timespec.WithUnits(parse)(s)
		return time.Duration(n) * time.Second, err
	}
}
