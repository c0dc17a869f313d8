"""What every task needs: its definition, its arguments, and the state of a run."""
