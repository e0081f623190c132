# Questions that no suite decides yet. Each has `id`, `asked`, `en`, `zh` and `answer`.
[]
