"""The allowed differences of old_differences.py for GoTests, TypeScriptTests and Conformance."""

#: The release, the tests, the symptom and the reason.
ALLOWED_IN_CLIENTS = [
    (
        "0.4.0", "GoTests/outbox::TestBadRowsStayAndHoldUpNoOther", "not a tag",
        "it stages bad rows with Post, which now refuses a job that could never be posted, instead of committing it",
    ),
    *(
        (
            "0.4.0", f"Conformance/test_tasks.py::test_an_unknown_name_is_returned_for_ten_seconds[{language}]",
            "timed out after", "a job of an unknown name now returns at once, so that a worker with its task need not wait",
        )
        for language in ("python", "go", "typescript")
    ),
    *(
        ("0.5.0", tests, "not_applied", "a cancel whose copy is unanswered may still succeed, so its outcome is now unknown")
        for tests in (
            "GoTests/*::TestARefusalThatACopyCouldOvertakeIsAskedForOnceMore",
            "GoTests/*::TestAJobIsRestoredAndPurgedOnceAlthoughAnswersAreLost",
            "TypeScriptTests/*a refusal that a copy could overtake is asked for once more",
        )
    ),
]
