package io.leasehold.spring.manual;

import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.EnableScheduling;

/** The application that the example of a test starts. */
@Configuration(proxyBeanMethods = false)
@ImportAutoConfiguration(AopAutoConfiguration.class)
@EnableScheduling
@Import(DailyReport.class)
class ShopApplication {}
