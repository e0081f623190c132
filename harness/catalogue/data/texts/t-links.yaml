id: t-links
asked: [S1-037, S1-038, S1-039, S1-040, S1-041, S1-042, S1-043, S1-044, S1-045]
note: true
question:
  zh: "阅读材料的链接和“去源码中验证”的提示"
  en: "Links to reading material, and the advice to verify answers in source code"
answer:
  zh: |
    链接、标题和学习建议本身不是问题，没有可以判断对错的内容。
    “先看答案，再到源码里验证”可以再进一步：对能由运行判定的问题，直接运行它，看两边的结果和证据。
    其中 braft 的协议文档有一处要补充：新 leader 的空日志会顺带提交前一个 leader 的成员变更，这没有
    错，但新的成员变更必须“等到”这条空日志提交之后才能开始，否则就会遇到单成员变更的那个缺陷。
  en: |
    Links, headings and advice on how to learn are not questions, so there is nothing
    to decide.
    The advice is "take the answers first, then verify them in the source". You can go one step further. If a
    run can decide a question, run it and look at the evidence for both sides.
    One of the links, the braft protocol document, needs a remark. It is right that the empty entry of a new
    leader also commits the previous leader's membership change. But a new change must wait until that empty
    entry is committed. Otherwise you hit the bug in single-server changes.
see: [single-server-change-bug, witness-two-plus-one]
