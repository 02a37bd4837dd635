"""The parts of bench_width.py. Start with scenarios.py, which lists what is measured."""
