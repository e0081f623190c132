"""The overview in the manual says what the saved profile says."""

import unittest

import overview


class Overview(unittest.TestCase):
    def test_the_page_is_current(self) -> None:
        self.assertEqual(overview.PAGE.read_text(), overview.updated_page(), "run `real-stores/table/make-table --page`")

    def test_a_cell_names_a_harm_only_if_the_fault_caused_it(self) -> None:
        self.assertEqual(overview.cell({"verdict": "unsafe", "data": "lost"}), "**lost writes**")
        self.assertEqual(overview.cell({"verdict": "unsafe-without-fault", "data": "stale"}), "no added harm")

    def test_the_summary_keeps_its_columns_and_the_version_but_no_detail(self) -> None:
        page = ("## Summary\n\n| store | loses data | reads stale | more | other violations | failover |\n|---|\n"
                "| kv (1.2-deb1) | **yes** (power loss) | no | x | no | 1 s |\n\n## Nodes\n\n| a | b |\n")
        self.assertEqual(overview.summary(page).splitlines()[2:], ["| kv (1.2) | **yes** | no | no | 1 s |"])
