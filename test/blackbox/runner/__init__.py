"""The implementation of test/blackbox/run: jobs finds the tests, schedule orders them, execute runs them, and main reports."""
